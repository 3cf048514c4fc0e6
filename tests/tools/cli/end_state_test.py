"""The default checks of how a run ends, on the model and on a binary. Each has a control."""

import pytest

from harness import ROOT, find_violation

pytestmark = pytest.mark.check_options("--no-frequency")

CLUSTER = """title: t
cluster:
  A: {slots: [0-5460], keys: {3300: [b]}, epoch: 1}
  B: {slots: [5461-10922], epoch: 2}
  C: {slots: [10923-16383], epoch: 3}
"""
REPLICATED = CLUSTER + "  B1: {replica-of: B}\n"
NONE = "NO FAILURE FOUND"


def read_case(name):
    return (ROOT / f"tests/data/field/{name}.yaml").read_text(encoding="utf-8")


def script(*steps, cluster=CLUSTER):
    lines = "".join(f"  - {{{step}}}\n" for step in steps)
    return cluster + "servers: {node-timeout-ms: 1000}\nscript:\n" + lines


def operator(*steps, cluster=CLUSTER):
    lines = "".join(f"    - {{step: {n}, {step}}}\n" for n, step in enumerate(steps, 1))
    return cluster + "operator:\n  steps:\n" + lines


@pytest.fixture
def answer(slotlab, live_options, write_file):
    """Returns the first paragraph of the report of `check --server`, on one line."""

    def run(text, status, *options, runs=1):
        args = [write_file(text), "--server", live_options.server, "--runs", runs, "--threads", 1]
        report = slotlab.output("check", *args, *options, status=status)
        return " ".join(report.split("\n\n")[0].split())

    return run


@pytest.mark.parametrize("release", ["FORGET A", "DELSLOTSRANGE 0 {}"])
def test_recovery_ends_the_excuse_of_a_crash(answer, release):
    def recover(last):
        unassign = f"after: 3s, to: [B, C], send: CLUSTER {release.format(last)}"
        return script("crash: A", unassign, f"to: C, send: CLUSTER ADDSLOTSRANGE 0 {last}")

    assert answer(recover(5459), 1).startswith("FAIL Outage: slot 5460 has no owner")
    assert answer(recover(5460), 0).startswith("DOCUMENTED LOSS Data loss: no node lists the key b")


def test_slot_that_only_the_script_names_is_checked(answer):
    cluster = "title: t\ncluster:\n  A: {slots: [7, anchor]}\n  B: {slots: [anchor]}\n"
    add = "to: A, send: CLUSTER ADDSLOTS 99"
    answer(script(add, cluster=cluster), 0)
    release = "after: 5s, to: A, send: CLUSTER SETSLOT 99 NODE B"
    assert "slot 99" in answer(script(add, release, cluster=cluster), 1)
    start = "to: B, send: CLUSTER SETSLOT 99 IMPORTING A"
    assert "slot 99" in answer(script(start, cluster=cluster), 1)


def test_recovery_ends_the_excuse_in_the_model(slotlab, write_file):
    steps = ["to: C, send: CLUSTER NODES, until: failing A, retries: unlimited"]
    steps += [f"to: {node}, send: CLUSTER FORGET A" for node in "BC"]
    for last, status in [(5459, 1), (5460, 0)]:
        text = operator(*steps, f"to: C, send: CLUSTER ADDSLOTSRANGE 0 {last}")
        path = write_file(text + "faults: [{crash: A, restart: never, before-step: 1}]\n")
        slotlab.expect(status, "but not slot 5460" * status, "check", path, "--delays", 0)


def test_new_cluster_needs_every_slot(answer):
    cluster = "title: t\ncluster: {A: {joined: false}}\n"
    text = script("to: A, send: CLUSTER ADDSLOTSRANGE %d 16383", cluster=cluster)
    assert answer(text % 1, 1).startswith("FAIL Outage: slot 0 has no owner")
    assert answer(text % 0, 0).startswith(NONE)


def test_restart_reopens_a_slot(answer):
    """Needs a Redis release before 8."""
    text = answer(read_case("restart-reopens-a-slot"), 1)
    assert text.startswith("FAIL Unfinished: slot 0 is still open")


@pytest.mark.parametrize(
    "step, status, first_line",
    [
        ("sleep: 1ms", 0, NONE),
        ("to: [A, B], send: CLUSTER SETSLOT 7 STABLE", 0, NONE),
        ("to: A, send: CLUSTER SETSLOT 7 STABLE", 1, "FAIL Unfinished: slot 7 is still open on B"),
        ("to: C, send: CLUSTER SETSLOT 8 IMPORTING A", 1, "FAIL Unfinished: slot 8 is still open"),
    ],
)
def test_interruption_excuses_only_its_slot_until_a_repair(answer, step, status, first_line):
    assert answer(script("migrate: 7, to: B, last-step: 2", step), status).startswith(first_line)


def test_accepted_failover_must_happen(answer):
    failover = "to: B1, send: CLUSTER FAILOVER"
    assert answer(script(failover, cluster=REPLICATED), 0).startswith(NONE)
    text = answer(script("partition: [B, B1]", failover, "sleep: 6s", cluster=REPLICATED), 3)
    assert text.startswith("INCONCLUSIVE") and "B1 logs: Manual failover timed out" in text


def test_accepted_assignment_must_last(answer):
    """A bumps its epoch only at the end of an import."""
    claim = "to: A, send: CLUSTER SETSLOT 6000 NODE A"
    assert "B still owns slot 6000" in answer(script(claim), 3)
    answer(script(claim, "to: A, send: CLUSTER SETSLOT 6000 NODE B"), 0)
    move = ["to: A, send: CLUSTER SETSLOT 6000 IMPORTING B", claim]
    answer(script(*move), 0)
    answer(script(*move, "migrate: 6000, to: B, after: 3s"), 0)


@pytest.mark.parametrize("procedure", [script, operator])
def test_accepted_meet_must_join_a_node(answer, procedure):
    text = procedure("to: A, send: CLUSTER MEET %s", cluster=CLUSTER + "  D: {joined: false}\n")
    assert "joined" in answer(text % "127.0.0.1 9999", 3)
    answer(text % "D", 0)


def test_met_node_may_leave_again(answer):
    steps = ["to: [A, D], send: CLUSTER MEET D", "cli: del-node A <D.id>, after: 5s"]
    answer(script(*steps, cluster=CLUSTER + "  D: {joined: false}\n"), 0)


def test_condition_that_skips_the_move_in_every_run(answer):
    steps = [
        "to: B, send: CLUSTER SETSLOT 7 IMPORTING A",
        "to: A, send: CLUSTER SETSLOT 7 MIGRATING B",
        "migrate-keys: 7, from: A, to: B",
        "to: B, send: CLUSTER SETSLOT 7 NODE B",
        "to: A, send: CLUSTER SETSLOT 7 NODE B",
    ]
    guarded = [f"{step}, if: 1 contains cluster_state:ok" for step in steps]
    text = operator("to: A, send: CLUSTER INFO", *guarded)
    answer(text, 0)
    assert "moved the slot in step 5" in answer(text.replace(":ok", ":OK"), 3)


@pytest.mark.parametrize("options", [(), ("--quiet",)])
def test_unchecked_keys_are_named_below_the_verdict(slotlab, live_options, write_file, options):
    path = write_file(script("to: B, send: HSET c x 1", "to: A, send: INCR f"))
    args = ("check", path, "--server", live_options.server, "--runs", 1, *options)
    lines = slotlab.output(*args).splitlines()
    assert lines[0].startswith(NONE)
    assert lines[1] == "Unchecked keys: 'c' after HSET, 'f' after INCR"


def test_failover_excuses_an_unreplicated_write(answer):
    steps = ["partition: [B, B1]", "to: B, send: SET c 1", "crash: B", "sleep: 10s"]
    assert answer(script(*steps, cluster=REPLICATED), 0).startswith("DOCUMENTED LOSS")


@pytest.mark.parametrize("stop", ["terminate: B", "to: B, send: SHUTDOWN, on-error: continue"])
def test_shutdown_is_no_excuse(answer, stop):
    steps = ["to: B, send: PING", stop]
    assert answer(script(*steps), 1).startswith("FAIL")
    assert answer(script(*steps, cluster=REPLICATED), 0).startswith(NONE)
    crash = script(*steps, "restart: B, after: 1s", "crash: B, after: 3s")
    assert answer(crash, 0).startswith("DOCUMENTED OUTAGE")


def test_script_that_stops_in_some_runs(answer):
    race = ["to: A, send: SET f 1, background: true", "to: A, send: RENAME f f"]
    text = answer(script(*race), 3, runs=16)
    assert "stopped at step 2: A replied ERR no such key" in text


def test_script_that_stops_is_still_judged(answer):
    error = "to: A, send: RENAME f f"
    assert answer(script(error), 3).startswith("INCONCLUSIVE")
    assert answer(script("to: A, send: DEL b", error), 1).startswith("FAIL")


def test_replica_of_a_replica_in_the_model(slotlab, write_file):
    cluster = CLUSTER + "  X: {epoch: 0}\n  X1: {replica-of: X}\n"
    path = write_file(operator("to: X, send: CLUSTER REPLICATE C", cluster=cluster))
    args = ["check", path, "--delays", 0, "--dialect"]
    report = slotlab.json(*args, "redis-6.2", status=1)
    assert find_violation(report)["name"] == "replicas-have-master"
    slotlab.output(*args, "valkey-9")


def test_empty_master_has_no_failover(answer):
    cluster = CLUSTER + "  X: {epoch: 0}\n  X1: {replica-of: X}\n"
    assert answer(script("crash: X", cluster=cluster), 0).startswith(NONE)


def test_finished_procedure_must_have_moved_the_slot(slotlab, answer, write_file):
    """A refuses to give up a slot in which it has a key."""
    text = operator("to: A, send: CLUSTER SETSLOT 3300 NODE B, on-error: continue")
    args = (write_file(text), "--delays", 0, "--property", "procedure-done leads to slots-moved")
    report = slotlab.json("check", *args, status=1)
    assert {each["name"]: each["verdict"] for each in report["properties"]}[args[-1]] == "violated"
    assert report["outcome"] == "unfinished"
    # It does give up the slot if a client has deleted that key.
    banner = answer(text, 1)
    assert banner.startswith("FAIL") and "outage is possible: slot 3300 has no owner" in banner


@pytest.mark.parametrize("importing", ["A", "B"])
def test_step_that_names_the_node_itself(slotlab, write_file, importing):
    text = read_case("own-id-with-a-reader").replace("IMPORTING B", f"IMPORTING {importing}")
    report = slotlab.output("check", write_file(text), "--delays", 1, status=1)
    assert report.startswith("FAIL  Data loss") and "to itself" in " ".join(report.split())


@pytest.mark.parametrize("forgetting, status", [("", 1), ("AB", 1), ("ABC", 0)])
def test_tool_stops_a_replica(slotlab, write_file, forgetting, status):
    commands = [("B1", "SHUTDOWN")] + [(node, "CLUSTER FORGET {B1.id}") for node in forgetting]
    program = "".join(f"redis-cli -u redis://{{{node}}} {text}; " for node, text in commands)
    args = [write_file(REPLICATED), "--dialect", "redis-7.0", "--faults", 0, "--seeds", 1]
    args += ["--goal", "owner(0) = A", "--", "sh", "-c", program + "true"]
    text = slotlab.output("test", *args, status=status)
    assert text.startswith("FAIL  Unfinished: B1 is down" if status else NONE)


def test_documented_loss_says_that_it_is_inconclusive(answer):
    checks = "check: {always: [no-key-loss], sometimes: [paused]}\n"
    text = answer(script("crash: A", "to: B, send: PING") + checks, 3, "--fail-on", "permanent")
    assert text.startswith("DOCUMENTED LOSS") and "INCONCLUSIVE No run" in text


@pytest.mark.parametrize("reset", ["RESET", "RESET HARD"])
def test_node_that_has_left_the_cluster_is_not_asked_for_its_view(answer, reset):
    remove = [f"to: B1, send: CLUSTER {reset}"]
    assert answer(operator(*remove, cluster=REPLICATED), 0, "--delays", 1).startswith(NONE)
    # An owner that is reset takes its slots with it.
    text = answer(operator(f"to: C, send: CLUSTER {reset}"), 1, "--delays", 1)
    assert "10923-16383" in text


def test_bans_of_forget_do_not_renew_each_other_forever(timed, write_file):
    """SOURCE: the commands of redis-cli --cluster del-node."""
    forget = "to: {}, send: CLUSTER FORGET A1, ignore-errors: ERR Unknown node"
    steps = [*map(forget.format, ["A", "B", "C", "B1", "C1"]), "to: A1, send: CLUSTER RESET SOFT"]
    path = write_file(operator(*steps, cluster="title: t\ncluster: {masters: 3, replicas: 1}\n"))
    timed.output("check", path, "--dialect", "valkey-9", "--delays", 1, "--runs", 2)


WORKLOAD = 'workload: [string, set], tags: "b", for: 300ms'
IMPORT = "to: B, send: CLUSTER SETSLOT 3300 IMPORTING A"
COPY = [f"to: A, send: 'MIGRATE <B.host> <B.port> {key} 0 5000 COPY'" for key in ("b", "{b}x")]


@pytest.mark.parametrize(
    "first, write",
    [
        ("sleep: 1ms", WORKLOAD),
        ("to: A, send: 'SET {b}x 1'", "to: A, send: 'DEL {b}x'"),
        ("crash: A1", "to: A, send: SET b new"),
    ],
)
def test_crash_does_not_excuse_a_write_that_was_destroyed_before(answer, first, write):
    """B takes the slot with an old copy of its keys, and then crashes."""
    cluster = CLUSTER + ("  A1: {replica-of: A}\n" if "A1" in first else "")
    take = "to: B, send: CLUSTER SETSLOT 3300 NODE B"
    end = ["sleep: 8s", "crash: B", "sleep: 8s"]
    broken = script("sleep: 2s", first, IMPORT, *COPY, write, take, *end, cluster=cluster)
    assert answer(broken, 1).startswith("FAIL")
    sound = script("sleep: 2s", first, write, "migrate: 3300, to: B", *end, cluster=cluster)
    assert answer(sound, 0).startswith("DOCUMENTED LOSS")
