"""Random runs on a binary. DEBUG and ordinary commands provoke each kind of failure."""

import json
import re
import shlex

import pytest

from harness import list_random_findings, patch_server

pytestmark = pytest.mark.check_options("--no-frequency")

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
def check(slotlab, live_options):
    def run(*args, status=0):
        return slotlab.check_runs(*args, "--server", live_options.server, status=status)

    return run


@pytest.fixture
def script(write_file):
    def write(*steps, extra=""):
        return write_file(CLUSTER + extra + "script:\n" + "".join(f"  - {s}\n" for s in steps))

    return write


def test_every_kind_of_step(check, live_options):
    path = "tests/data/format/script.yaml"
    report = check(path, "--server", f"next={live_options.server}", "--runs", 2)
    (unchecked,) = report["unchecked"]
    assert unchecked.startswith("step 6 never succeeded")  # on purpose
    assert [each["detail"] for each in report["tolerated"]] == ["own address"]  # A1 has moved


@pytest.mark.parametrize("command", ("CONFIG SET requirepass x", "ACL SETUSER default -get"))
def test_denied_read_is_no_damage(check, script, command):
    report = check(script(f"{{to: A, send: {command}}}"), "--runs", 1, status=3)
    assert any("denies access" in each for each in report["unchecked"])


def test_race_is_saved_and_repeats(slotlab, check, live_options, tmp_path):
    trace = tmp_path / "run.trace"
    report = check(RACE, "--seed", 1, "--runs", 5000, "--trace", trace, status=1)
    (finding,) = list_random_findings(report)
    assert (finding["property"], finding["severity"]) == ("no-key-loss", "permanent")
    for args in shlex.split(finding["reproduce"])[2:], [trace, "--server", live_options.server]:
        (again,) = list_random_findings(slotlab.check_runs(*args, status=1))
        assert again["events"] == finding["events"]
    header = "setting reproduce: rm -r ~\n"
    trace.write_text(trace.read_text().replace("setting ", header + "setting ", 1))
    text = slotlab.output("show", trace)
    assert "CLUSTER SETSLOT" in text and "rm -r" not in text
    assert f"slotlab check {trace} --server SERVER" in text
    logs = [path.read_text() for path in tmp_path.glob("run.*.log")]
    assert len(logs) == 3 and all("Ready to accept" in log for log in logs)


def test_trace_replaces_only_its_own_logs(slotlab, script, live_options, tmp_path):
    trace, log = tmp_path / "run.trace", tmp_path / "run.B.log"
    scenario = script("{to: A, send: DEBUG SEGFAULT}")
    args = ("check", scenario, "--server", live_options.server, "--runs", 1, "--trace")
    for seed in (1, 2):
        slotlab.output(*args, trace, "--seed", seed, status=1)
    foreign = log.read_text().split("\n", 1)[1]  # as the user's own server would write it
    log.write_text(foreign)
    trace.unlink()
    slotlab.expect_error("run.B.log", *args, trace)
    assert log.read_text() == foreign and not trace.exists()
    slotlab.expect(1, "slotlab-trace", *args, "/dev/fd/1")  # No log can be beside a pipe.


@pytest.fixture
def compare(slotlab, live_options):
    def run(path, old, status=0):
        args = (path, "--runs", 2, "--server", live_options.server, "--against", old)
        return slotlab.json("check", *args, status=status)

    return run


def test_failure_of_the_old_binary_is_only_counted(compare, script, live_options, tmp_path):
    report = compare(script("{to: A, send: CLUSTER SETSLOT 7 NODE B}"), live_options.server)
    assert (report["answer"], report["damage"]["shared"]["slot-has-owner"]) == ("NOT WORSE", 2)
    # The same script fails only on a binary with another reply.
    other = patch_server(live_options.server, "+PONG\r\n", "+PANG\r\n", tmp_path)
    (finding,) = compare(script("{to: A, send: PING, assert: is PANG}"), other, 1)["findings"]
    assert finding["property"] == "script-assertion"
    assert compare(script("{to: A, send: PING, assert: is PONG}"), other)["answer"] == "BETTER"


def test_script_that_tests_nothing_is_not_cleared_by_the_old_binary(compare, script, live_options):
    report = compare(script("{to: A, send: CLUSTER SETSLOTT}"), live_options.server, status=3)
    assert any("step 1" in each or "script" in each for each in report["unchecked"])


@pytest.mark.parametrize("compares", [False, True])
def test_script_that_stops_is_not_listed_as_done(slotlab, script, live_options, compares):
    args = ["--server", live_options.server] + ["--against", live_options.server] * compares
    path = script("{to: B, send: CLUSTER SETSLOT 7 MIGRATING A}")
    text = slotlab.output("check", path, "--runs", 2, *args, status=3)
    outcomes = re.findall(r"(?m)^[ \d]+ (done|unfinished|unknown) ", text)
    assert outcomes in (["unfinished"], ["unknown"])


@pytest.mark.parametrize("old, other", [("b", "{b}2"), ("{f}string1", "{f}list1")])
def test_old_loss_does_not_hide_another(compare, write_file, live_options, tmp_path, old, other):
    """The patched binary cannot restore the right to DEL, so it loses only the first key."""
    new = patch_server(live_options.server, "allcommands", "allcommandz", tmp_path)
    steps = [WRITES % "[string, list]", f'{{to: A, send: "DEL {old}"}}']
    for command in "ACL SETUSER default -del", "ACL SETUSER default allcommands", f"DEL {other}":
        steps.append(f'{{to: A, send: "{command}", on-error: continue}}')
    path = write_file(CLUSTER.replace("[b]", '[b, "{b}2"]') + f"script: [{', '.join(steps)}]\n")
    compare(path, live_options.server)
    compare(path, new, status=1)


def test_expected_violation_is_not_left_to_chance(slotlab, check, tmp_path):
    """A single random run does not hit this race."""
    trace = tmp_path / "run.trace"
    report = check(RACE, "--runs", 1, "--trace", trace, status=1)
    assert report["findings"][0]["property"] == "no-key-loss"
    assert not any("events" in finding for finding in report["findings"])
    slotlab.expect(1, "no-key-loss", "show", trace)


def test_crash_is_shrunk(check, script):
    steps = ["{migrate: 3300, to: B}", "{pause: C, for: 5ms}", "{to: B, send: DEBUG ASSERT}"]
    (finding,) = check(script(*steps), status=1)["findings"]
    assert finding["property"] == "no-server-crash"
    assert (finding["original"], finding["shrunk"]) == ({"operations": 3}, {"operations": 1})


@pytest.mark.parametrize(
    "steps, name, outcome",
    [
        (["{to: A, send: GET b, assert: is other}"], "script-assertion", "A replied"),
        (["{to: A, send: CLUSTER SETSLOT 7 NODE B}"], "slot-has-owner", "slot 7 has no owner"),
        ([WRITES % "list", '{to: A, send: "DEL {f}list1"}'], "workload-values", "is lost"),
        ([WRITES % "list", '{to: A, send: "SET {f}list1 x"}'], "workload-values", "client read"),
    ],
)
def test_checks_can_fail(check, script, steps, name, outcome):
    (finding,) = check(script(*steps), "--runs", 1, status=1)["findings"]
    assert finding["property"] == name
    assert outcome in finding["outcome"]


def test_unreplicated_writes_are_a_documented_loss(check, script):
    path = script("{after: 2s, partition: A}", WRITES % "hash", "{sleep: 6s}")
    (tolerated,) = check(path, "--runs", 1)["tolerated"]
    assert (tolerated["property"], tolerated["severity"]) == ("workload-values", "documented")
    check(path, "--runs", 1, "--fail-on", "documented", status=1)


def test_failover_excuses_an_old_master_that_is_not_demoted(check, script):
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
    (tolerated,) = check(path, "--runs", 1)["tolerated"]
    assert (tolerated["property"], tolerated["severity"]) == ("workload-values", "documented")


def test_other_write_to_a_key_of_a_workload_is_inconclusive(check, script):
    path = script(WRITES % "list", '{to: A, send: "LPOP {f}list1"}')
    assert "keys: '{f}list1' after LPOP" in check(path, "--runs", 1, status=3)["unchecked"]


def test_first_replica_does_not_excuse_a_lost_write(check, script):
    """B changes its replication ID when A1 connects."""
    path = script(
        "{pause: C, for: 5ms}",
        "{workload: list, tags: c, for: 10ms}",
        '{to: B, send: "DEL {c}list1"}',
        "{to: A1, send: CLUSTER REPLICATE B}",
    )
    (finding,) = check(path, "--runs", 1, status=1)["findings"]
    assert finding["property"] == "workload-values"


def test_deleted_node_that_claims_slots_is_ignored(check, script):
    path = script(
        "{cli: del-node A <A1.id>}",
        "{crash: A1, after: 500ms, for: 100ms}",
        "{to: A1, send: CLUSTER NODES, assert: owner 3300 A1, within: 1s}",  # from its AOF
    )
    assert check(path, "--runs", 1)["tolerated"] == []


def test_random_faults_are_injected(check):
    report = check("scenarios/manual/wrong-order.yaml", "--seed", 1, status=1)
    (finding,) = list_random_findings(report)
    assert any(event["text"].startswith(("abort", "crash")) for event in finding["events"])


def test_unknown_is_not_success(check, script):
    report = check(script("{to: A, send: GTE b}"), "--runs", 1, status=3)
    assert "step 1: A replied ERR unknown command" in report["unchecked"][-1]
    named = "check: {always: [failover-possible]}\nexpect: {failover-possible: holds}\n"
    report = check(script("{sleep: 1ms}", extra=named), "--runs", 1, status=3)
    assert "cannot be evaluated" in report["unchecked"][-1]


@pytest.mark.parametrize(
    "steps, gap",
    [
        (["{to: A, send: GTE b, background: true}"], "completed step 1"),
        (["{to: A, send: CLUSTER NODSE, assert: lacks fail}"], "completed the script"),
        (["{to: B, send: GET b, assert: is not corrupt}"], "completed the script"),
    ],
)
def test_step_or_check_that_never_works(check, script, steps, gap):
    assert check(script(*steps), "--runs", 1, status=3)["unchecked"][0] == "no run " + gap


def test_check_without_a_result_is_not_a_pass(check, script):
    path = script("{to: B, send: ACL SETUSER default -cluster|slots}")
    assert "topology-replies-agree" in str(check(path, "--runs", 1, status=3)["unchecked"])


def test_script_that_stops_in_some_runs(check, script):
    path = script("""{to: A, send: "EVAL assert(redis.call('time')[2]%2==0) 0"}""")
    assert "the script stopped at step 1" in check(path, "--runs", 12, status=3)["unchecked"][-1]


@pytest.mark.parametrize(
    "steps, name",
    [
        (["{to: A, send: DEL b}", "{crash: C}"], "no-key-loss"),
        (["{to: A, send: DEL b}", "{pause: C}", "{crash: C}"], "no-key-loss"),
        (
            [WRITES % "list", '{to: A, send: "DEL {f}list1"}', "{after: 3s, crash: A}"],
            "workload-values",
        ),
    ],
)
def test_unrelated_crash_does_not_excuse_a_loss(check, script, steps, name):
    path = script(*steps, extra="skip-checks: [topology-replies-agree]\n")
    assert [each["property"] for each in check(path, "--runs", 1, status=1)["findings"]] == [name]


@pytest.mark.parametrize("restarted", ["C", "A"])
def test_later_restart_does_not_excuse_a_lost_write(check, script, restarted):
    clients = """clients: {sessions: {c: {program: ["SET {b}1 x", SET foo y]}}}
check: {always: [no-lost-writes]}
expect: {no-lost-writes: holds}
"""
    steps = ['{after: 5s, to: A, send: "DEL {b}1"}', f"{{crash: {restarted}, for: 100ms}}"]
    report = check(script(*steps, extra=clients), "--runs", 1, status=1)
    assert len(report["findings"] + report["tolerated"]) == 1


def test_step_that_may_fail_is_listed_if_it_always_does(check, script):
    path = script("{to: B, send: GET b, on-error: continue}", "{to: A, send: PING}")
    (unchecked,) = check(path, "--runs", 2)["unchecked"]
    assert "step 1 never succeeded (B replied MOVED" in unchecked


@pytest.mark.parametrize(
    "step", ["to: A, send: GTE b", "to: A1, send: CLUSTER FAILOVER FROCE", "cli: reshrd A"]
)
def test_misspelt_step_that_may_fail_does_not_pass(check, script, step):
    path = script(f"{{{step}, on-error: continue}}", "{to: A, send: PING}")
    gap = check(path, "--runs", 1, status=3)["unchecked"][0]
    assert gap == "no run sent a valid command in step 1"


def test_vacuous_checks_and_unused_binaries_are_listed(check, write_file, live_options):
    path = write_file("title: t\ncluster: {A: {slots: [0-16383]}}\nscript: [{sleep: 1ms}]\n")
    report = check(path, "--server", f"old={live_options.server}", "--runs", 1)
    assert {"no-keys", "unused-old"} <= set(report["assumptions"])


def test_stop_at(slotlab, live_options, script):
    args = ["check", script("{to: A, send: PING}"), "--server", live_options.server, "--stop-at"]
    result = slotlab.run(*args, 1, "--runs", 1)
    assert result.returncode == 0
    assert "event 1: step 1 -> A: PING" in result.stderr and result.stderr.count("gdb -p") == 4
    slotlab.expect_error("the run has 2 events", *args, 3, "--runs", 1)
    slotlab.expect_error("with --runs 1", *args, 1)


def test_partition_does_not_excuse_a_lost_slot(check, script):
    fault = "faults: [{partition: [A1, C], heals: never}]\n"
    path = script("{to: A, send: CLUSTER SETSLOT 7 NODE B}", extra=fault)
    report = check(path, "--runs", 1, status=1)
    assert report["statistics"]["operations"]["partition"] == 1
    assert [each["property"] for each in report["findings"]] == ["slot-has-owner"]


def test_final_state_waits_for_a_changed_node_timeout(check, script):
    path = script("{to: [A, B, C], send: CONFIG SET cluster-node-timeout 25000}", "{crash: A1}")
    check(path, "--runs", 1)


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
    slotlab.expect_error(message, "check", script(step), "--server", live_options.server)


def test_invalid_use(slotlab, live_options, script):
    path = script("{sleep: 1s}")
    slotlab.expect_error("only on server binaries", "check", path)
    slotlab.expect_error("excludes", "fuzz", "--server", live_options.server, "--count", 1)


def test_sampled_violation_needs_no_final_state(check, write_file):
    commands = ["CLUSTER DELSLOTS 7", "CLUSTER ADDSLOTS 7", "CLIENT PAUSE 10000000"]
    steps = ", ".join(f"{{to: A, send: {command}}}" for command in commands)
    path = write_file(f"{CLUSTER}script: [{steps}]\n")
    check(path, "--runs", 1, status=3)
    (finding,) = check(path, "--runs", 1, "--fail-on", "transient", status=1)["findings"]
    assert finding["property"] == "slot-has-owner"


def test_state_in_which_no_binary_can_start(slotlab, live_options, write_file):
    path = write_file("""title: t
cluster: {A: {slots: [anchor], keys: {3300: [b]}}, B: {slots: [3300, anchor]}}
views: {A: {migrating: {3300: B}}}
script: [{to: A, send: PING}]
""")
    result = slotlab.run("check", path, "--server", live_options.server, "--runs", 1)
    assert result.returncode == 2 and "keys in a migrating slot" in result.stderr
