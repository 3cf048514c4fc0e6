"""Tests of `slotlab fuzz --server`. DEBUG and ordinary commands provoke each kind of failure."""

import json
import shlex
import xml.etree.ElementTree as xml

import pytest

from harness import patch_server

CLUSTER = """title: t
cluster:
  A: {slots: [0-5460], keys: {3300: [b]}}
  A1: {replica-of: A}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
servers: {node-timeout-ms: 1000}
"""
RACE = "scenarios/findings/two-reshards-at-once.yaml"
WRITES = "{workload: %s, tags: f, for: 10ms}"


@pytest.fixture
def fuzz(slotlab, live_options):
    def run(*args, status=0):
        return slotlab.json("fuzz", *args, "--server", live_options.server, status=status)

    return run


@pytest.fixture
def script(write_file):
    def write(*steps, extra=""):
        return write_file(CLUSTER + extra + "script:\n" + "".join(f"  - {s}\n" for s in steps))

    return write


def test_every_kind_of_step(fuzz, live_options):
    path = "tests/data/format/script.yaml"
    report = fuzz(path, "--server", f"next={live_options.server}", "--runs", 2)
    (unchecked,) = report["unchecked"]
    assert unchecked.startswith("step 6 never succeeded")  # on purpose
    assert [each["detail"] for each in report["tolerated"]] == ["own address"]  # A1 has moved


def test_race_is_saved_and_repeats(slotlab, fuzz, tmp_path):
    out, junit = tmp_path / "out", tmp_path / "junit.xml"
    (finding,) = fuzz(RACE, "--runs", 5000, "--out", out, "--junit", junit, status=1)["findings"]
    assert (finding["property"], finding["severity"]) == ("no-key-loss", "permanent")
    (again,) = slotlab.json(*shlex.split(finding["reproduce"])[1:], status=1)["findings"]
    assert again["events"] == finding["events"]
    trace = out / "violation-1.trace"
    header = "setting reproduce: rm -r ~\n"
    trace.write_text(trace.read_text().replace("setting ", header + "setting ", 1))
    text = slotlab.output("show", trace)
    assert "CLUSTER SETSLOT" in text and "rm -r" not in text
    assert f"slotlab fuzz {out}/violation-1.yaml --server SERVER --seed" in text
    logs = [path.read_text() for path in out.glob("violation-1.*.log")]
    assert len(logs) == 3 and all("Ready to accept" in log for log in logs)
    assert len(xml.parse(junit).findall(".//failure")) == 1


def test_failure_of_the_old_binary_is_only_counted(fuzz, script, live_options, tmp_path):
    lose_slot = script("{to: A, send: CLUSTER SETSLOT 7 NODE B}")
    (known,) = fuzz(lose_slot, "--runs", 2, "--against", live_options.server)["known"]
    assert (known["property"], known["runs"]) == ("slot-has-owner", 2)
    # The same script fails only on a binary with another reply.
    new = patch_server(live_options.server, "+PONG\r\n", "+PANG\r\n", tmp_path)
    path = script("{to: A, send: PING, assert: is PANG}")
    (finding,) = fuzz(path, "--runs", 1, "--against", new, status=1)["findings"]
    assert finding["property"] == "script-assertion"


@pytest.mark.parametrize("old, other", [("b", "{b}2"), ("{f}string1", "{f}list1")])
def test_old_lost_key_does_not_hide_another(fuzz, write_file, live_options, tmp_path, old, other):
    """The patched binary cannot restore the right to DEL, so it loses only the first key."""
    new = patch_server(live_options.server, "allcommands", "allcommandz", tmp_path)
    steps = [WRITES % "[string, list]", f'{{to: A, send: "DEL {old}"}}']
    for command in "ACL SETUSER default -del", "ACL SETUSER default allcommands", f"DEL {other}":
        steps.append(f'{{to: A, send: "{command}", on-error: continue}}')
    path = write_file(CLUSTER.replace("[b]", '[b, "{b}2"]') + f"script: [{', '.join(steps)}]\n")
    fuzz(path, "--runs", 1, "--against", live_options.server)
    fuzz(path, "--runs", 1, "--against", new, status=1)


def test_expected_violation_is_not_left_to_chance(slotlab, fuzz, live_options, tmp_path):
    """A single random run does not hit this race."""
    fuzz(RACE, "--runs", 1, "--seed", 1)
    report = fuzz(RACE, "--runs", 1, "--out", tmp_path, status=1)
    (finding,) = report["findings"]
    assert (finding["property"], finding["runs"]) == ("no-key-loss", 0)
    assert "until the cluster is quiescent" in report["counterexample"]
    slotlab.expect(1, "no-key-loss", "show", tmp_path / "violation-1.trace")
    text = slotlab.output("fuzz", RACE, "--runs", 1, "--server", live_options.server, status=1)
    assert "Cause:      In a migration" in text


def test_trace_of_a_replay_names_a_bounded_search(fuzz, tmp_path):
    fuzz("findings/step-4-undoes-failover", "--out", tmp_path, status=1)
    assert "driver: bounded" in (tmp_path / "violation-1.trace").read_text()


def test_crash_is_shrunk(fuzz, script, tmp_path):
    steps = ["{migrate: 3300, to: B}", "{pause: C, for: 5ms}", "{to: B, send: DEBUG ASSERT}"]
    (finding,) = fuzz(script(*steps), "--out", tmp_path, status=1)["findings"]
    assert finding["property"] == "no-server-crash"
    assert (finding["original"], finding["shrunk"]) == ({"operations": 3}, {"operations": 1})


@pytest.mark.parametrize(
    "steps, check, outcome",
    [
        (["{to: A, send: GET b, assert: is other}"], "script-assertion", "A replied"),
        (["{to: A, send: CLUSTER SETSLOT 7 NODE B}"], "slot-has-owner", "slot 7 has no owner"),
        ([WRITES % "list", '{to: A, send: "DEL {f}list1"}'], "workload-values", "is lost"),
    ],
)
def test_checks_can_fail(fuzz, script, steps, check, outcome):
    (finding,) = fuzz(script(*steps), "--runs", 1, status=1)["findings"]
    assert finding["property"] == check
    assert outcome in finding["outcome"]


def test_unreplicated_writes_are_a_documented_loss(fuzz, script):
    path = script("{after: 2s, partition: A}", WRITES % "hash", "{sleep: 6s}")
    (tolerated,) = fuzz(path, "--runs", 1)["tolerated"]
    assert (tolerated["property"], tolerated["severity"]) == ("workload-values", "documented")
    fuzz(path, "--runs", 1, "--fail-on", "documented", status=1)


def test_failover_excuses_an_old_master_that_is_not_demoted(fuzz, script):
    """A loses its last slot to another shard, so it remains a master."""
    path = script(
        "{to: A, send: CONFIG SET cluster-allow-replica-migration no}",
        "{after: 2s, partition: A}",
        WRITES % "hash",
        "{to: B, send: CLUSTER NODES, assert: master A1, within: 20s}",
        "{migrate: 7, to: B, last-step: 5, after: 2s}",
        "{heal: [A, A1], after: 2s}",
        "{to: A, send: CLUSTER NODES, assert: owner 0 A1, within: 5s}",
        extra="skip-checks: [topology-replies-agree]\n",
    )
    (tolerated,) = fuzz(path, "--runs", 1)["tolerated"]
    assert (tolerated["property"], tolerated["severity"]) == ("workload-values", "documented")


def test_other_write_to_a_key_of_a_workload_is_inconclusive(fuzz, script):
    path = script(WRITES % "list", '{to: A, send: "LPOP {f}list1"}')
    assert "keys: '{f}list1' after LPOP" in fuzz(path, "--runs", 1, status=3)["unchecked"]


def test_first_replica_does_not_excuse_a_lost_write(fuzz, script):
    """B changes its replication ID when A1 connects."""
    path = script(
        "{pause: C, for: 5ms}",
        "{workload: list, tags: c, for: 10ms}",
        '{to: B, send: "DEL {c}list1"}',
        "{to: A1, send: CLUSTER REPLICATE B}",
    )
    (finding,) = fuzz(path, "--runs", 1, status=1)["findings"]
    assert finding["property"] == "workload-values"


def test_deleted_node_that_claims_slots_is_ignored(fuzz, script):
    path = script(
        "{cli: del-node A <A1.id>}",
        "{crash: A1, after: 500ms, for: 100ms}",
        "{to: A1, send: CLUSTER NODES, assert: owner 3300 A1, within: 1s}",  # from its AOF
    )
    assert fuzz(path, "--runs", 1)["tolerated"] == []


def test_random_faults_are_injected(fuzz):
    (finding,) = fuzz("scenarios/manual/wrong-order.yaml", "--seed", 1, status=1)["findings"]
    assert any(event["text"].startswith(("abort", "crash")) for event in finding["events"])


def test_unknown_is_not_success(fuzz, script):
    report = fuzz(script("{to: A, send: GTE b}"), "--runs", 1, status=3)
    assert "step 1: A replied ERR unknown command" in report["unchecked"][-1]
    check = "check: {always: [failover-possible]}\nexpect: {failover-possible: holds}\n"
    report = fuzz(script("{sleep: 1ms}", extra=check), "--runs", 1, status=3)
    assert "cannot be evaluated" in report["unchecked"][-1]


@pytest.mark.parametrize(
    "steps, gap",
    [
        (["{to: A, send: GTE b, background: true}"], "completed step 1"),
        (["{to: A, send: CLUSTER NODSE, assert: lacks fail}"], "completed the script"),
        (["{to: B, send: GET b, assert: is not corrupt}"], "completed the script"),
        (["{to: B, send: ACL SETUSER default -cluster|slots}"], "evaluated topology-replies-agree"),
        ([WRITES % "list", '{to: A, send: "SET {f}list1 x"}'], "evaluated workload-values"),
    ],
)
def test_step_or_check_that_never_works(fuzz, script, steps, gap):
    assert fuzz(script(*steps), "--runs", 1, status=3)["unchecked"][0] == "no run " + gap


def test_script_that_stops_in_some_runs(fuzz, script):
    path = script("""{to: A, send: "EVAL assert(redis.call('time')[2]%2==0) 0"}""")
    assert "the script stopped at step 1" in fuzz(path, "--runs", 12, status=0)["unchecked"][-1]


@pytest.mark.parametrize(
    "steps, check",
    [
        (["{to: A, send: DEL b}", "{crash: C}"], "no-key-loss"),
        (["{to: A, send: DEL b}", "{pause: C}", "{crash: C}"], "no-key-loss"),
        (
            [WRITES % "list", '{to: A, send: "DEL {f}list1"}', "{after: 3s, crash: A}"],
            "workload-values",
        ),
    ],
)
def test_unrelated_crash_does_not_excuse_a_loss(fuzz, script, steps, check):
    path = script(*steps, extra="skip-checks: [topology-replies-agree]\n")
    assert [each["property"] for each in fuzz(path, "--runs", 1, status=1)["findings"]] == [check]


@pytest.mark.parametrize("restarted", ["C", "A"])
def test_later_restart_does_not_excuse_a_lost_write(fuzz, script, restarted):
    clients = """clients: {sessions: {c: {program: ["SET {b}1 x", SET foo y]}}}
check: {always: [no-lost-writes]}
expect: {no-lost-writes: holds}
"""
    steps = ['{after: 5s, to: A, send: "DEL {b}1"}', f"{{crash: {restarted}, for: 100ms}}"]
    report = fuzz(script(*steps, extra=clients), "--runs", 1, status=1)
    assert len(report["findings"] + report["tolerated"]) == 1


def test_step_that_may_fail_is_listed_if_it_always_does(fuzz, script):
    path = script("{to: B, send: GET b, on-error: continue}", "{to: A, send: PING}")
    (unchecked,) = fuzz(path, "--runs", 2)["unchecked"]
    assert "step 1 never succeeded (B replied MOVED" in unchecked


@pytest.mark.parametrize(
    "step", ["to: A, send: GTE b", "to: A1, send: CLUSTER FAILOVER FROCE", "cli: reshrd A"]
)
def test_misspelt_step_that_may_fail_does_not_pass(fuzz, script, step):
    path = script(f"{{{step}, on-error: continue}}", "{to: A, send: PING}")
    gap = fuzz(path, "--runs", 1, status=3)["unchecked"][0]
    assert gap == "no run sent a valid command in step 1"


def test_vacuous_checks_and_unused_binaries_are_listed(fuzz, write_file, live_options):
    path = write_file("title: t\ncluster: {A: {slots: [0-16383]}}\nscript: [{sleep: 1ms}]\n")
    report = fuzz(path, "--server", f"old={live_options.server}", "--runs", 1)
    assert {"no-keys", "unused-old"} <= set(report["assumptions"])


def test_stop_at(slotlab, live_options, script):
    args = ["fuzz", script("{to: A, send: PING}"), "--server", live_options.server, "--stop-at"]
    result = slotlab.run(*args, 1, "--runs", 1)
    assert result.returncode == 0
    assert "event 1: step 1 -> A: PING" in result.stderr and result.stderr.count("gdb -p") == 4
    slotlab.expect_error("the run has 2 events", *args, 3, "--runs", 1)
    slotlab.expect_error("requires --runs 1", *args, 1)


def test_partition_does_not_excuse_a_lost_slot(fuzz, script):
    fault = "faults: [{partition: [A1, C], heals: never}]\n"
    path = script("{to: A, send: CLUSTER SETSLOT 7 NODE B}", extra=fault)
    report = fuzz(path, "--runs", 1, status=1)
    assert report["statistics"]["operations"]["partition"] == 1
    assert [each["property"] for each in report["findings"]] == ["slot-has-owner"]


def test_final_state_waits_for_a_changed_node_timeout(fuzz, script):
    path = script("{to: [A, B, C], send: CONFIG SET cluster-node-timeout 25000}", "{crash: A1}")
    fuzz(path, "--runs", 1)


def test_generated_runs_do_not_depend_on_threads(slotlab, live_options):
    args = ["fuzz", "--server", live_options.server, "--seed", 30, "--runs", 4, "--json"]
    one, two = (slotlab.run(*args, "--threads", threads).stdout for threads in (1, 2))
    assert one == two
    assert json.loads(one)["statistics"]["runs"] == 4


@pytest.mark.parametrize(
    "step, message",
    [
        ("{sleep: 5}", "expected a duration"),
        ("{crash: Z}", "'Z'"),
        ("{crash: A, pause: B}", "unknown key 'pause'"),
        ("{to: A}", "one of the keys"),
        ("{migrate: 1-5, to: B}", "requires 'atomic: true'"),
        ("{to: A, send: PING, within: 1s}", "requires 'assert'"),
        ("{restart: A, binary: new}", "add --server new=PATH"),
    ],
)
def test_invalid_step(slotlab, live_options, script, step, message):
    slotlab.expect_error(message, "fuzz", script(step), "--server", live_options.server)


def test_invalid_use(slotlab, live_options, script):
    path = script("{sleep: 1s}")
    slotlab.expect_error("only on server binaries", "check", path)
    slotlab.expect_error("excludes", "fuzz", "--server", live_options.server, "--count", 1)


def test_sampled_violation_needs_no_final_state(fuzz, write_file):
    commands = ["CLUSTER DELSLOTS 7", "CLUSTER ADDSLOTS 7", "CLIENT PAUSE 10000000"]
    steps = ", ".join(f"{{to: A, send: {command}}}" for command in commands)
    path = write_file(f"{CLUSTER}script: [{steps}]\n")
    fuzz(path, "--runs", 1, status=3)
    (finding,) = fuzz(path, "--runs", 1, "--fail-on", "transient", status=1)["findings"]
    assert finding["property"] == "slot-has-owner"


def test_state_in_which_no_binary_can_start(slotlab, live_options, write_file):
    path = write_file("""title: t
cluster: {A: {slots: [anchor], keys: {3300: [b]}}, B: {slots: [3300, anchor]}}
views: {A: {migrating: {3300: B}}}
script: [{to: A, send: PING}]
""")
    result = slotlab.run("fuzz", path, "--server", live_options.server, "--runs", 1)
    assert result.returncode == 2 and "keys in a migrating slot" in result.stderr
