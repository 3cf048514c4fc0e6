"""Inputs that must not pass, although no key or slot is missing at the end."""

import pytest

from harness import THREE_NODES

pytestmark = pytest.mark.check_options("--no-frequency")

CLUSTER = """title: t
cluster:
  A: {slots: [0-5460], keys: {3300: [b]}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  B1: {replica-of: B}
servers: {node-timeout-ms: 1000}
"""
ANCHORS = """title: t
cluster: {A: {slots: [3300, anchor]}, B: {slots: [anchor]}, C: {slots: [anchor]}}
servers: {node-timeout-ms: 1000}
"""
OPEN_AND_CLOSE = """operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: 2, to: B, send: CLUSTER SETSLOT 3300 STABLE}
"""
STEAL = """
  - {to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
  - {to: B, send: CLUSTER SETSLOT 3300 NODE B}
"""
BREAK_REPLICATION = ["CONFIG SET masterauth wrong masteruser unknown", "CLIENT KILL TYPE master"]


@pytest.fixture
def check(slotlab, live_options, write_file):
    def run(text, status):
        args = [write_file(text), "--server", live_options.server, "--runs", 1, "--seed", 2]
        return slotlab.check_runs(*args, "--threads", 1, status=status)

    return run


@pytest.mark.parametrize(
    "text, name",
    [
        (
            ANCHORS + "check: {leads-to: [{crashed: no-open-slots}]}\nscript:\n"
            "  - {to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}\n  - {crash: C, for: 100ms}\n",
            "crashed leads to no-open-slots",
        ),
        (
            ANCHORS + "views: {A: {migrating: {3300: B}}}\n"
            "clients: {sessions: {c: {program: [SET b 1]}}}\ncheck: {always: [bounded-redirects]}",
            "bounded-redirects",
        ),
        (
            ANCHORS + "clients: {sessions: {c: {program: [SET b 1]}}}\nscript:\n"
            "  - {to: A, send: GET b, assert: is 1, within: 10s}" + STEAL,
            "no-lost-writes",
        ),
        (
            CLUSTER + "script:\n  - {migrate: 3300, to: B, last-step: 3}\n"
            "  - {to: [A, B], send: CLUSTER SETSLOT 3300 STABLE}\n",
            "no-lost-writes",
        ),
    ],
    ids=["passing premise", "redirection loop", "script with a client", "stranded key"],
)
def test_lasting_violation_on_a_binary(check, text, name):
    findings = check(text, 1)["findings"]
    assert {(each["property"], each["severity"]) for each in findings} == {(name, "permanent")}


def test_premise_that_was_not_seen(check):
    text = ANCHORS + "script: [{to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}]\n"
    text += "check: {leads-to: [{%s: no-open-slots}]}\n"
    assert check(text % "crashed", 0)["unchecked"] == []
    assert "premise" in check(text % "unowned", 3)["unchecked"][-1]


def test_replica_that_never_syncs_is_inconclusive(check):
    steps = "".join(f"  - {{to: B1, send: {command}}}\n" for command in BREAK_REPLICATION)
    assert "replicas-agree" in str(check(f"{CLUSTER}script:\n{steps}", 3)["unchecked"])


def send(node, command):
    return f"redis-cli -e -u redis://{{{node}}} {command}"


MOVE = [
    send("B", "CLUSTER SETSLOT 3300 IMPORTING {A.id}"),
    send("A", "CLUSTER SETSLOT 3300 MIGRATING {B.id}"),
    send("A", "MIGRATE {B.host} {B.port} '' 0 5000 KEYS b '{{b}}:new'"),
    send("B", "CLUSTER SETSLOT 3300 NODE {B.id}"),
    send("A", "CLUSTER SETSLOT 3300 NODE {B.id}"),
]


@pytest.fixture
def expect_tool(slotlab, write_file):
    def run(status, message, commands, *options, text=CLUSTER):
        args = [write_file(text), "--seeds", 1, "--timeout", "500s", *options]
        slotlab.expect(status, message, "test", *args, "--", "sh", "-c", " && ".join(commands))

    return run


@pytest.mark.parametrize(
    "commands, status, message",
    [
        ([send("B", "PING")], 0, "NO FAILURE FOUND"),
        ([send("B", "PEXPIRE b 3600000"), send("B", "PING")], 3, "keys: 'b' after PEXPIRE"),
        ([send("B", "CONFIG SET min-replicas-to-write 5")], 1, "can be read but not written"),
        ([send("B1", command) for command in BREAK_REPLICATION], 3, "B1 is not in sync with B"),
    ],
    ids=["control", "ttl", "no writes", "no replication"],
)
def test_tool_with_traffic(expect_tool, live_options, commands, status, message):
    options = ["--server", live_options.server, "--faults", 0, "--traffic"]
    expect_tool(status, message, MOVE + commands, *options)


def test_tool_test_names_a_skipped_check(expect_tool, live_options):
    commands = MOVE + [send("B1", command) for command in BREAK_REPLICATION]
    options = ["--server", live_options.server, "--faults", 0, "--json"]
    text = CLUSTER + "skip-checks: [replicas-agree]\n"
    expect_tool(0, "replicas-agree skipped by the scenario", commands, *options, text=text)


def test_tool_opens_a_slot_on_its_error_path(expect_tool):
    rollback = f"({send('C', 'PING')} || {send('A', 'CLUSTER SETSLOT 3300 IMPORTING {B.id}')})"
    expect_tool(1, "it never undid", [*MOVE, rollback], "--inject", "6 close")


@pytest.mark.parametrize(
    "slot, damage, status, message",
    [
        (3300, ["SET b bad"], 1, "GET b returned 'bad'"),
        (100, ["DEL b", "LPUSH b x"], 3, "keys: 'b' after LPUSH"),
    ],
    ids=["overwritten", "other type"],
)
def test_open_slot_excuses_no_other_damage(
    expect_tool, live_options, slot, damage, status, message
):
    on_error = [send("C", f"CLUSTER SETSLOT {slot} IMPORTING {{A.id}}")]
    on_error += [send("A", command) for command in damage]
    commands = [send("A", "PING"), f"({send('A', 'PING')} || ({' && '.join(on_error)}; exit 1))"]
    options = ["--server", live_options.server, "--goal", "unchanged", "--inject", "2 close"]
    expect_tool(status, message, commands, *options)


def test_excused_loss_hides_no_unreadable_key(check):
    script = """script:
  - {to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
  - {to: A, send: CLUSTER SETSLOT 3300 MIGRATING B}
  - {to: A, send: MIGRATE B "" 0 5000 KEYS b}
  - {to: B, send: CLUSTER SETSLOT 3300 STABLE}
  - {to: C, send: SET a 1}
  - {crash: C, for: 100ms, delete: data}
"""
    (finding,) = check(CLUSTER + script, 1)["findings"]
    assert "lets a client read" in finding["outcome"]


def test_ignored_properties_are_named(slotlab, expect_tool, write_file):
    text = CLUSTER + "check: {always: [one-owner%s], sometimes: [demoted]}\n"
    expect_tool(0, "whether a run reaches demoted", MOVE, "--faults", 0, text=text % "")
    for status, message, name in [
        (3, "property failover-possible", "failover-possible"),
        (0, "NO FAILURE FOUND", "unique-epochs"),
        (0, "TRANSIENT slot 3300 is still open", "no-open-slots"),
    ]:
        expect_tool(status, message, MOVE, "--faults", 0, text=text % f", {name}")


@pytest.mark.parametrize(
    "goal, expectation, status, message",
    [
        ("demoted", "reached", 3, "the goal 'demoted'"),
        ("demoted", "unreachable", 0, "NO FAILURE FOUND"),
        ("owner-changed", "reached", 0, "NO FAILURE FOUND"),
        ("owner-changed", "unreachable", 3, "should be unreachable"),
    ],
)
def test_random_runs_evaluate_goals(
    slotlab, live_options, write_file, goal, expectation, status, message
):
    path = write_file(f"{ANCHORS}script:{STEAL}"
                      f"check: {{always: [one-owner], sometimes: [{goal}]}}\n"
                      f"expect: {{one-owner: holds, {goal}: {expectation}}}\n")
    slotlab.expect(status, message, "check", path, "--runs", 2, "--server", live_options.server)


def test_crash_points_shows_an_outage_and_an_ignored_count(slotlab, write_file):
    args = ["--process", "C", "--delays", 0]
    path = write_file(ANCHORS + OPEN_AND_CLOSE + "check: {eventually-always: [state-ok]}\n")
    slotlab.expect(1, "FAIL", "crash-points", path, *args)
    path = write_file(ANCHORS + OPEN_AND_CLOSE + "faults: [{crash: any, max: 2}]\n")
    slotlab.expect(3, "one failure per run", "crash-points", path, *args)


def test_blocked_read_does_not_let_a_write_hide_a_value(slotlab, live_options):
    cli = "redis-cli -u redis://{A}"
    script = f"{cli} client pause 100; sleep 1; {cli} del {{06S}}3; {cli} set {{06S}}1 garbage"
    options = ["--server", live_options.server, "--traffic", "--faults=0", "--seeds=1"]
    program = ["--goal", "owner(0) = A", "--", "sh", "-c", f"{script}; {cli} ping"]
    slotlab.expect(1, "returned 'garbage'", "test", THREE_NODES, *options, *program)
