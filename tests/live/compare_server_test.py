"""`slotlab compare` on the server under test.

The tests of the command itself need Redis 7.0.15 as redis-server.
"""

import json
import re
import shlex
import signal
import subprocess

import pytest
from harness import (
    HANG_SECONDS,
    ROOT,
    WRONG_ORDER,
    install_server,
    patch_server,
    record_trace,
    wait_for_sigint_handler,
)

pytestmark = pytest.mark.check_options("--no-frequency")

# Redis 7.0 does not broadcast an epoch bump or a demotion.
WRONG_DIALECT = "redis-7.0+epoch-change-broadcast"
BACKPORTED = ["same-shard-keeps-slots", "single-master-marks-fail", "failover-moves-slots"]

# The rules that have no probe. A new rule must get one, or be listed here.
NO_PROBE = {
    "before-sleep-rereads-flags",
    "config-file-atomic",
    "equal-offsets-ranked-by-id",
    "export-waits-for-trim",
    "failed-masters-ranked",
    "first-eval-counts-zero-masters",
    "granted-slot-accepts-any-claim",
    "no-vote-after-restart",
    "pause-timeout-names-limit",
    "promotion-always-updates",
    "replica-header-raises-epoch",
    "replica-reads-by-flag",
    "replica-shard-is-masters",
    "resync-across-failover",
    "shard-ids",
    "short-election-delay",
    "snapshot-matches-replica",
    "votes-survive-reparenting",
    "wait-covers-own-writes",
}


def list_corrections(rules):
    changed = {name for name, rule in rules.items() if rule["enabled"] != rule["in_table"]}
    return {name: rules[name]["enabled"] for name in changed}


def test_table_agrees_with_the_probes(slotlab, live_options):
    only = ("--only", "probe/bump-on-import")
    server = slotlab.json("compare", live_options.server, "--against", "model", *only)["new"]
    assert server["dialect"] == live_options.dialect
    evidence = {name: rule["evidence"] for name, rule in server["rules"].items()}
    assert {name for name in evidence if evidence[name] == "no-probe"} == NO_PROBE
    assert list(evidence.values()).count("no-effect") <= 6


def test_sample_of_walks_agrees(slotlab, live_options):
    args = (live_options.server, "--against", live_options.dialect, "--only", "walk")
    report = slotlab.json("compare", *args, "--walks", 30)
    assert (report["runs"], report["unchecked"]) == ({"walk": 30}, [])
    assert report["events"] >= 30 * 80


def test_sample_with_a_restart_waits_until_the_server_listens(slotlab, live_options):
    only = ("--only", "transcript/addslots-two-claimers")
    result = slotlab.run("compare", live_options.server, "--against", "model", *only)
    assert result.returncode in (0, 1) and "reply to CLUSTER ADDSLOTS" not in result.stdout


def test_sample_of_former_differences_agrees(slotlab, live_options):
    """Replays the stored walks, each of which once diverged on this release."""
    # A walk that the model can no longer follow is recorded again, under the same name.
    traces = {path.name: path for directory in ("released/106042ba/walks", "walks")
              for path in (ROOT / "tests/data" / directory / live_options.dialect).glob("*.trace")}
    assert traces, "no walk is stored for this release"
    for trace in sorted(traces.values()):
        slotlab.expect(0, "confirmed", "check", trace, "--server", live_options.server)


def test_thousand_walks(slotlab, live_options):
    """docs/internals/conformance.md lists the known differences."""
    args = (live_options.server, "--against", "model", "--only", "walk", "--walks", 1000)
    result = slotlab.run("compare", *args, "--seed", 1000000, "--json", timeout=7200)
    assert result.returncode in (0, 1), result.stderr
    report = json.loads(result.stdout)
    counts = {each["name"]: each["runs"] for each in report["findings"]}
    crashes = sum(runs for name, runs in counts.items() if "/crash@" in name)
    differing = sum(counts.values()) - crashes + len(report["unchecked"])
    assert differing <= 10 and differing + crashes <= 20, counts


def test_backport_is_found_without_the_version(slotlab, tmp_path):
    """Each binary claims to be a release that has the rules of the other one."""
    old = patch_server(install_server("redis-7.2.4"), "7.2.4", "7.2.9", tmp_path / "old")
    new = patch_server(install_server("redis-7.2.11"), "7.2.11", "7.2.04", tmp_path / "new")
    report = slotlab.json("compare", new, "--against", old, "--only", "probe", status=1)
    entries = {each["kind"] for each in report["findings"] if each["is_rule"]}
    assert entries == set(BACKPORTED) - {"failover-moves-slots"}  # It refines the first rule.
    for server, has_rules in ((report["old"], False), (report["new"], True)):
        assert list_corrections(server["rules"]) == dict.fromkeys(BACKPORTED, has_rules)


def test_backport_of_one_commit_is_one_entry(slotlab):
    """One commit has added the not-claiming flag and its uses, which have probes of their own."""
    new, old = install_server("redis-7.0.15"), install_server("redis-6.2.6")
    report = slotlab.json("compare", new, "--against", old, "--only", "probe", status=1)
    kinds = [each["kind"] for each in report["findings"]]
    assert [kind for kind in kinds if "not-claiming" in kind] == ["not-claiming-remembered"]


def test_command_check_uses_the_measured_dialect(slotlab, tmp_path):
    server = patch_server(install_server("redis-7.0.15"), "7.0.15", "7.0.01", tmp_path)
    report = slotlab.json("check", WRONG_ORDER, "--server", server, status=1)
    corrections = {
        "not-claiming-remembered": True,
        "update-masks-not-claiming": True,
        "ask-with-missing-keys-tryagain": True,
        "replica-reloads-masters-epoch": False,
    }
    assert list_corrections(report["server"]["rules"]) == corrections
    switches = ["-+"[enabled] + name for name, enabled in corrections.items()]
    assert report["dialect"] == "redis-7.0.1" + "".join(switches)


def test_command_shrinks_and_repeats_a_divergence_from_the_model(slotlab, write_file):
    args = ("compare", "redis-server", "--against", WRONG_DIALECT, "--only", "walk", "--seed", 2)
    (found,) = slotlab.json(*args, "--walks", 1, status=1)["findings"]
    example = found["example"]
    assert found["name"] == "epoch-change-broadcast" and example["field"].startswith("packet to")
    trace = write_file(example["trace"], "walk.trace")
    report = slotlab.json("check", trace, "--server", "redis-server", status=3)
    assert [each["status"] for each in report["server"]["replays"]] == ["diverged"]


def test_command_finds_a_change_that_the_model_cannot_see(slotlab, tmp_path):
    """A replay does not check CLUSTER SHARDS. The other change, in a log line, is harmless."""
    quiet = patch_server("redis-server", "Node configuration", "NODE configuration", tmp_path / "1")
    new = patch_server(quiet, "\0health\0", "\0heaLth\0", tmp_path / "2")
    args = ("compare", new, "--against", "redis-server", "--only", "directed/migration")
    (found,) = slotlab.json(*args, status=1)["findings"]
    assert found["kind"] == "cluster-shards" and found["example"]["events"] == []
    assert found["example"]["steps"][-1] == "client -> A: CLUSTER SHARDS"


# Two changes of replies. In MIGRATE_OPTIONS, the first shows several events before the second.
EARLY_CHANGE = ("Target instance replied", "Target instance REPLIED")
LATE_CHANGE = ("+NOKEY", "+NoKEY")
MIGRATE_OPTIONS = ("--only", "directed/migrate-options")


def test_command_continues_where_both_binaries_leave_the_model(slotlab, tmp_path):
    old = patch_server("redis-server", *EARLY_CHANGE, tmp_path / "old")
    new = patch_server(old, *LATE_CHANGE, tmp_path / "new")
    slotlab.expect(1, "REPLIED", "compare", old, "--against", "redis-7.0", *MIGRATE_OPTIONS)
    slotlab.expect(1, "+NoKEY", "compare", new, "--against", old, *MIGRATE_OPTIONS)


def test_command_accepts_no_second_change_in_the_same_run(slotlab, tmp_path):
    intended = patch_server("redis-server", *EARLY_CHANGE, tmp_path / "1")
    with_bug = patch_server(intended, *LATE_CHANGE, tmp_path / "2")
    args = ["--against", "redis-server", *MIGRATE_OPTIONS]
    (change,) = slotlab.json("compare", intended, *args, status=1)["findings"]
    args += ["--accept", change["name"]]
    slotlab.expect(0, "SAME", "compare", intended, *args)
    bug = slotlab.json("compare", with_bug, *args, status=1)["findings"][0]
    assert bug["example"]["new"] == "+NoKEY" and not bug["accepted"]


def test_command_shows_each_difference_that_its_names_accept(slotlab, tmp_path):
    first = patch_server("redis-server", "+NOKEY", "+NoKEY", tmp_path / "1")
    both = patch_server(first, *EARLY_CHANGE, tmp_path / "2")
    args = ("compare", both, "--against", "redis-server", *MIGRATE_OPTIONS)
    for flags in ((), ("--verbose",)):
        text = slotlab.output(*args, *flags, status=1)
        assert "+NoKEY" in text and EARLY_CHANGE[1] in " ".join(text.split())


def test_command_shows_what_a_difference_means_for_a_client(slotlab, tmp_path):
    new = patch_server(install_server("valkey-9.1.0"), "replicate\0", "replicatx\0", tmp_path)
    args = ("--against", install_server("valkey-9.1.0"), "--only", "directed/sync-with-open-slots")
    text = " ".join(slotlab.output("compare", new, *args, status=1).split())
    assert "reply to CLUSTER FAILOVER" in text.partition(" Then: ")[2]
    assert "--verbose lists and --accept includes" in text


def test_command_reports_a_replica_that_lacks_the_link_of_the_model(slotlab, tmp_path):
    """N refuses CLUSTER REPLICATE. The model's N then loads a snapshot, which once crashed."""
    new = patch_server(install_server("valkey-9.1.0"), "replicate\0", "replicatx\0", tmp_path)
    args = ("--against", install_server("valkey-9.1.0"), "--only", "directed/sync-with-open-slots")
    (found,) = slotlab.json("compare", new, *args, status=1)["findings"]
    assert "on N, connection to A (old: opened; new: none)" in json.dumps(found)


def test_command_names_a_packet_that_the_model_lacks(slotlab, tmp_path, write_file):
    """In the new binary, PEXPIRE is PUBLISH. Both reply 0, so only a packet differs."""
    without = patch_server("redis-server", "pexpire\0", "pexpirx\0", tmp_path / "1")
    new = patch_server(without, "publish\0", "pexpire\0", tmp_path / "2")
    path = write_file("""title: t
cluster: {A: {slots: [3300]}, B: {slots: [7, anchor]}}
operator: {steps: [{step: 1, to: A, send: PEXPIRE b 9}]}
check: {sometimes: [procedure-done]}
expect: {procedure-done: reached}
""")
    args = ("--against", "redis-server", "--run", path, "--only", "own")
    slotlab.expect(1, "type 4", "compare", new, *args)
    trace = record_trace(slotlab, path, "redis-7.0", "operator")
    slotlab.expect(0, "confirmed", "check", trace, "--server", "redis-server")
    slotlab.expect(3, "type 4", "check", trace, "--server", new)


def test_command_sends_commands_to_several_databases_of_an_open_slot(slotlab, tmp_path):
    """Both keys exist, so only the other database makes the source reply TRYAGAIN."""
    old = install_server("valkey-9.1.0")
    new = patch_server(old, "rehashing of slot", "rehashing of SLOT", tmp_path)
    args = ("--against", old, "--only", "timed/databases-in-open-slot/copy-db-first")
    slotlab.expect(1, "of SLOT", "compare", new, *args)


def test_command_adds_a_script(slotlab, tmp_path, write_file):
    new = patch_server("redis-server", "out of range slot", "out of range SLOT", tmp_path)
    script = 'runs: {same: "<open>; inspect", typo: "A> PING; A> CLUSTER ADDSLOTS \'99999\'"}'
    args = ("compare", new, "--against", "redis-server", "--run", write_file(script, "own.runs"))
    slotlab.expect(0, "'make gcov'", *args, "--only", "own/same")
    report = slotlab.json(*args, "--only", "own", status=1)
    (found,) = report["findings"]
    assert report["runs"] == {"own": 2} and found["example"]["new"].endswith("SLOT")
    assert found["example"]["steps"] == ["client -> A: CLUSTER ADDSLOTS '99999'"]
    again = slotlab.json(*shlex.split(found["example"]["command"])[1:], status=1)
    assert again["findings"] == [found]


def test_command_names_a_step_of_a_script_that_fails_on_both_sides(slotlab, write_file):
    path = write_file('runs: {good: "A> PING", typo: "A> PING; A> CLUSTER SETSLTO 7"}', "own.runs")
    args = ("redis-server", "--against", "redis-server", "--run", path, "--only", "own")
    text = slotlab.expect(0, "own/typo", "compare", *args)
    assert "event 2" in text and "SETSLTO" in text and "own/good" not in text


def test_command_does_not_pass_a_reply_that_it_cannot_compare(slotlab, tmp_path, write_file):
    """The changed field is in one reply with the counters of random gossip."""
    new = patch_server("redis-server", "cluster_size:", "cluster_sizx:", tmp_path)
    path = write_file('runs: {info: "advance 3s; A> CLUSTER INFO"}', "own.runs")
    args = (new, "--against", "redis-server", "--run", path, "--only", "own")
    slotlab.expect(3, "CLUSTER INFO varies with the seed", "compare", *args)


@pytest.mark.parametrize("steps, status", (
    ("restart A", 3), ("try restart A", 0),
    ("await A1 is master within 1s", 3), ("try await A1 is master within 1s", 0),
    ("crash A; A> PING", 3), ("crash A; try A> PING; try forge-ping A B", 0),
    ("pause A; A/&1> PING; reply &1 within 1s", 3), ("hold A B; heal A B", 3),
    ("pause A; A> PING", 3), ("A> SHUTDOWN", 0),
    ("crash A; edit A nowhere x", 3), ("crash A forever; restart A", 3)))
def test_impossible_step_is_inconclusive_unless_optional(slotlab, write_file, steps, status):
    path = write_file(f'runs: {{x: "{steps}; inspect"}}', "own.runs")
    args = ("redis-server", "--against", "redis-server", "--run", path, "--only", "own")
    assert ("own/x" in slotlab.output("compare", *args, status=status)) or status == 0


@pytest.mark.parametrize("release", ("redis-8.8.0", "valkey-9.1.0"))
def test_waits_of_the_built_in_runs_end(slotlab, write_file, release):
    """As the user's own runs, they are inconclusive if they miss their point."""
    runs = (ROOT / "scenarios/suite/timed.runs").read_text().partition("\nruns:\n")[2]
    waiting = [run for run in re.split(r"(?m)^(?=  [a-z])", runs) if " await " in run]
    assert len(waiting) >= 7
    path, server = write_file("runs:\n" + "".join(waiting), "own.runs"), install_server(release)
    slotlab.output("compare", server, "--against", server, "--run", path, "--only", "own")


SCRIPT = """title: t
cluster: {masters: 3, replicas: 1}
servers: {node-timeout-ms: 1000}
script:
  - {to: A, send: SET b 1}
  - {migrate: 3300, to: B}
  - {crash: B, for: 3s}
  - {to: B1, send: GET b, assert: is 1, within: 5s}
  - {log: B1, assert: contains Failover election won}
  - {cli: check A}
"""


def test_command_adds_the_script_of_a_scenario(slotlab, tmp_path, write_file):
    args = ("--against", "redis-server", "--run", write_file(SCRIPT), "--only", "own")
    assert slotlab.json("compare", "redis-server", *args)["runs"] == {"own": 1}
    patches = (("\0RESTORE-ASKING\0", "\0RESTORE-ASKINX\0"), ("election won", "election wOn"))
    for old, new in patches:
        directory = tmp_path / str(len(old))
        directory.mkdir()
        server = patch_server("redis-server", old, new, directory)
        assert slotlab.json("compare", server, *args, status=1)["findings"]


@pytest.mark.parametrize("step", (
    "{to: A, send: CLUSTER ADDSLOTS '99999', assert: failed}",
    "{to: A, send: CLUSTER ADDSLOTS '99999', background: true}",
    "{to: [A1, A], send: CLUSTER ADDSLOTS '99999', on-error: continue}",
    "{cli: call A CLUSTER ADDSLOTS 99999}"))
def test_every_reply_in_a_script_is_compared(slotlab, tmp_path, write_file, step):
    new = patch_server("redis-server", "out of range slot", "out of range SLOT", tmp_path)
    path = write_file(SCRIPT.partition("script:")[0] + f"script: [{step}]\n")
    args = (new, "--against", "redis-server", "--run", path, "--only", "own")
    slotlab.expect(1, "SLOT", "compare", *args)


def test_reply_that_a_run_does_not_read_is_compared(slotlab, tmp_path, write_file):
    new = patch_server("redis-server", "out of range slot", "out of range SLOT", tmp_path)
    path = write_file("runs:\n  x: A/&1> CLUSTER ADDSLOTS '99999'; inspect\n", "own.runs")
    args = (new, "--against", "redis-server", "--run", path, "--only", "own")
    slotlab.expect(1, "SLOT", "compare", *args)


def test_script_that_stops_on_both_sides_is_inconclusive(slotlab, write_file):
    path = write_file(SCRIPT.replace("assert: is 1", "assert: is 2"))
    args = ("redis-server", "--against", "redis-server", "--run", path, "--only", "own")
    slotlab.expect(3, "its assertion failed", "compare", *args)
    path = write_file(SCRIPT + "  - {to: A, send: PING, assert: is X, background: true}\n")
    slotlab.expect(3, "its assertion failed", "compare", *args[:4], path, "--only", "own")
    path = write_file(SCRIPT + "faults: [{crash: C}]\n")
    slotlab.expect_error("would ignore the 'faults'", "compare", *args[:4], path)


def test_command_refuses_a_scenario_that_always_stops_early(slotlab, write_file):
    path = write_file("""title: t
cluster: {masters: 3}
operator:
  steps:
    - {step: 1, to: A, send: CLUSTER SETSLOT 7 IMPORTING B}
    - {step: 2, to: B, send: CLUSTER BUMPEPOCH}
""")
    args = ("redis-server", "--against", "redis-server", "--run", path, "--only", "own")
    slotlab.expect_error("stops at step 1", "compare", *args)


def test_command_adds_a_scenario(slotlab, tmp_path):
    """The scenario's operator sends MIGRATE, which sends this command to the target."""
    new = patch_server("redis-server", "\0RESTORE-ASKING\0", "\0RESTORE-ASKINX\0", tmp_path)
    args = ("--against", "redis-server", "--run", "manual/right-order-with-keys", "--only", "own")
    assert slotlab.json("compare", "redis-server", *args)["runs"] == {"own": 20}
    assert slotlab.json("compare", new, *args, status=1)["findings"]


def test_command_rejects_a_binary_that_cannot_start(slotlab, tmp_path):
    server = patch_server("redis-server", "cluster-node-timeout", "cluster-node-timeoux", tmp_path)
    for new, old in ((server, "redis-server"), ("redis-server", server)):
        slotlab.expect_error(f"{server} cannot start", "compare", new, "--against", old)


@pytest.mark.parametrize("version", ["7.2.15", "6.2.15"])
def test_command_starts_a_binary_whose_version_misleads(slotlab, tmp_path, version):
    """It rejects the nodes.conf of 7.2, and unlike 6.2 it needs enable-debug-command."""
    server = patch_server("redis-server", "7.0.15", version, tmp_path)
    slotlab.expect(0, "SAME", "compare", server, "--against", server, *MIGRATE_OPTIONS)


def test_command_rejects_a_file_with_the_name_of_a_dialect(slotlab, tmp_path):
    (tmp_path / "valkey-9").touch()
    result = slotlab.run("compare", "valkey-9", "--against", "valkey-9", cwd=tmp_path)
    assert result.returncode == 2 and "./valkey-9" in result.stderr


def test_command_accepts_no_other_value_of_the_same_kind(slotlab, tmp_path):
    first = patch_server("redis-server", "+NOKEY", "+NOKE1", tmp_path / "1")
    second = patch_server("redis-server", "+NOKEY", "+NOKE2", tmp_path / "2")
    args = ["--against", "redis-server", *MIGRATE_OPTIONS]
    (change,) = slotlab.json("compare", first, *args, status=1)["findings"]
    slotlab.expect(1, "+NOKE2", "compare", second, *args, "--accept", change["name"])


def test_command_fails_for_an_incomplete_run_unless_it_is_accepted(slotlab, tmp_path):
    server = patch_server("redis-server", "set-active-expire", "set-active-expirx", tmp_path)
    args = ["compare", server, "--against", server, *MIGRATE_OPTIONS]
    slotlab.expect(3, "rejects DEBUG SET-ACTIVE-EXPIRE", *args)
    slotlab.expect(0, "Incomplete:", *args, "--accept", MIGRATE_OPTIONS[1])


@pytest.mark.parametrize("release", ["redis-8.8.0", "valkey-9.1.0"])
def test_command_finishes_every_run_of_a_release(slotlab, release):
    server = install_server(release)
    result = slotlab.run("compare", server, "--against", server, "--json", timeout=1200)
    report = json.loads(result.stdout)
    assert (result.returncode, report["unchecked"], report["shared_crashes"]) == (0, [], {})
    assert report["unstable_runs"] == 0


def test_command_is_inconclusive_after_an_interrupt(slotlab):
    command = [slotlab.path, "compare", "redis-server", "--against", "redis-7.0"]
    command += ["--only", "walk", "--walks", "1M"]
    with subprocess.Popen(command, cwd=ROOT, text=True, stdout=subprocess.PIPE) as process:
        wait_for_sigint_handler(process)
        process.send_signal(signal.SIGINT)
        output = process.communicate(timeout=HANG_SECONDS)[0]
    assert process.returncode == 3
    assert "INCONCLUSIVE: interrupted" in output or not output  # empty if it was still starting
