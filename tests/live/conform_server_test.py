"""`slotlab conform --server`: the probes and the random walks, on the server under test.

The tests of the command itself need Redis 7.0.15 as redis-server.
"""

import json
import pathlib
import shlex
import signal
import subprocess
import time

from harness import ROOT, WRONG_ORDER, install_server

SERVER = ("conform", "--server", "redis-server")
# Redis 7.0 does not broadcast an epoch bump or a demotion.
WRONG_DIALECT = ("--dialect", "redis-7.0+epoch-change-broadcast")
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


def change_version(server, old, new, directory):
    """Returns a copy of a binary that reports another version of the same length."""
    original = pathlib.Path(server).resolve()
    (directory / "bin").mkdir(parents=True)
    (directory / "lib").symlink_to(original.parents[1] / "lib")  # found relative to the binary
    copy = directory / "bin" / pathlib.Path(server).name
    copy.write_bytes(original.read_bytes().replace(old.encode(), new.encode()))
    copy.chmod(0o755)
    return copy


def list_corrections(rules):
    changed = {name for name, rule in rules.items() if rule["enabled"] != rule["in_table"]}
    return {name: rules[name]["enabled"] for name in changed}


def test_table_agrees_with_the_probes(slotlab, live_options):
    report = slotlab.json("conform", "--server", live_options.server, "--walks", 0)
    (server,) = report["servers"]
    assert server["dialect"] == live_options.dialect
    evidence = {name: rule["evidence"] for name, rule in server["rules"].items()}
    assert {name for name in evidence if evidence[name] == "no-probe"} == NO_PROBE
    assert list(evidence.values()).count("no-effect") <= 6


def test_sample_of_walks_agrees(slotlab, live_options):
    args = ("--server", live_options.server, "--dialect", live_options.dialect, "--walks", 30)
    walks = slotlab.json("conform", *args, "--shrink", 0)["servers"][0]["walks"]
    assert walks["agreed"] == 30
    assert sum(walks["event_kinds"].values()) == 30 * 80
    assert all(walks["compared"].values())


def test_sample_of_former_differences_agrees(slotlab, live_options):
    """Replays the stored walks, each of which once diverged on this release."""
    traces = sorted((ROOT / "tests/data/walks" / live_options.dialect).glob("*.trace"))
    assert traces, "no walk is stored for this release"
    for trace in traces:
        slotlab.expect(0, "confirmed", "check", trace, "--server", live_options.server)


def test_thousand_walks(slotlab, live_options):
    """docs/internals/directed-replay.md lists the known differences."""
    args = ("--server", live_options.server, "--walks", 1000, "--seed", 1000000)
    result = slotlab.run("conform", *args, "--shrink", 0, "--json", timeout=7200)
    assert result.returncode in (0, 1, 3), result.stderr
    walks = json.loads(result.stdout)["servers"][0]["walks"]
    # The subject "process" means that the server crashed or hung.
    differing = [each["seeds"] for each in walks["mismatches"] if each["subject"] != "process"]
    assert sum(map(len, differing)) <= 10 and walks["agreed"] >= 980, walks["mismatches"]


def test_backport_is_found_without_the_version(slotlab, tmp_path):
    """Each binary claims to be a release that has the rules of the other one."""
    old = change_version(install_server("redis-7.2.4"), "7.2.4", "7.2.9", tmp_path / "old")
    new = change_version(install_server("redis-7.2.11"), "7.2.11", "7.2.04", tmp_path / "new")
    report = slotlab.json("conform", "--server", old, "--server", new, "--walks", 0)
    assert report["differing_rules"] == BACKPORTED
    for server, has_rules in zip(report["servers"], (False, True)):
        assert list_corrections(server["rules"]) == dict.fromkeys(BACKPORTED, has_rules)


def test_command_check_uses_the_measured_dialect(slotlab, tmp_path):
    server = change_version(install_server("redis-7.0.15"), "7.0.15", "7.0.01", tmp_path)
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


def test_command_shrinks_saves_and_repeats_a_divergence(slotlab, tmp_path):
    args = (*SERVER, *WRONG_DIALECT, "--walks", 2, "--events", 30, "--shrink", 8)
    args += ("--out", tmp_path)
    report = slotlab.json(*args, status=1)
    assert slotlab.json(*args, "--threads", 2, status=1) == report
    walks = report["servers"][0]["walks"]
    assert walks["agreed"] + walks["diverged"] == 2
    found = walks["mismatches"][0]
    assert found["subject"] == "packet to"

    repeat = shlex.split(found["command"])[1:]
    (server,) = slotlab.json(*repeat, "--shrink", 0, status=1)["servers"]
    (unshrunk,) = server["walks"]["mismatches"]
    assert unshrunk["events"][-1] == found["events"][-1]
    assert len(unshrunk["events"]) > len(found["events"])
    (replay,) = slotlab.json("check", found["trace"], *SERVER[1:], status=3)["server"]["replays"]
    assert found["replay"].items() <= replay.items()


def test_command_says_that_a_given_dialect_has_other_rules(slotlab):
    for dialect, differs in (("redis-7.0.15", False), ("redis-7.2", True)):
        output = slotlab.run(*SERVER, "--dialect", dialect, "--walks", 1, "--events", 1).stdout
        assert ("rules are not those of redis 7.0.15" in " ".join(output.split())) == differs


def test_command_is_inconclusive_after_an_interrupt(slotlab):
    command = [slotlab.path, *SERVER, "--dialect", "redis-7.0", "--walks", "1M", "--events", "1"]
    with subprocess.Popen(command, cwd=ROOT, text=True, stdout=subprocess.PIPE) as process:
        time.sleep(2)
        process.send_signal(signal.SIGINT)
        output = process.communicate(timeout=60)[0]
    assert process.returncode == 3
    assert "of 1,000,000 walks agreed" in output or not output  # empty if it was still starting
