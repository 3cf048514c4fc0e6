"""The model has the defaults and the replies of the servers, and binaries confirm its answers."""

import pytest
from harness import flatten, install_server

pytestmark = pytest.mark.check_options("--delays", "0", "--runs", "4")

MOVE = [
    "to: B, send: CLUSTER SETSLOT 7 IMPORTING A",
    "to: A, send: CLUSTER SETSLOT 7 MIGRATING B",
    "migrate-keys: 7, from: A, to: B",
    "to: B, send: CLUSTER SETSLOT 7 NODE B",
    "to: A, send: CLUSTER SETSLOT 7 NODE B",
]
BGSAVE = [
    "to: B, send: BGSAVE",
    'to: B, send: INFO persistence, until: "contains bgsave_in_progress:0", retries: unlimited',
]
LAST_STEP = "to: A, send: PING"
NEW_REPLICA = "cluster: {A: {slots: [0-16383], keys: {7: 1}}, D: {slots: []}}"
FIX = "scenarios/evidence/campaign/fix-aborts-valkey.scenario"
RELEASES = ("redis-8.8.0", "valkey-9.1.0")


@pytest.fixture(params=("on_model", "on_a_binary"))
def backend(request):
    return ["--server", install_server(RELEASES[0])] if request.param == "on_a_binary" else []


@pytest.fixture
def write_steps(write_file):
    def write(sections, steps):
        lines = "".join(f"    - {{step: {i}, {step}}}\n" for i, step in enumerate(steps, 1))
        return write_file(f"title: t\n{sections}\noperator:\n  steps:\n{lines}")

    return write


def list_outcomes(report):
    return {name for name, each in report["timed_runs"]["outcomes"].items() if each["runs"] > 0}


@pytest.mark.parametrize(
    "victim, saves, persistence, outcome",
    [
        ("B", [], "snapshot", "data loss"),
        ("B", ["to: B, send: SAVE"], "snapshot", "done"),
        ("B", BGSAVE, "snapshot", "done"),
        ("B", [], "aof", "done"),
        ("A", [], "snapshot", "done"),
        ("A", [], "none", "data loss"),
    ],
)
def test_restart_after_a_move(slotlab, write_steps, backend, victim, saves, persistence, outcome):
    """Also follows the advice. A's other key shows that a snapshot is more than no persistence."""
    steps = [*MOVE, *saves, LAST_STEP]
    sections = (
        "cluster: {masters: 3, keys: {7: 3, 8: 1}}\ntimed-runs: {restart: 1s}\n"
        f"faults: [{{crash: {victim}, after-step: {len(steps)}}}]"
    )
    path = write_steps(sections, steps)
    report = slotlab.json("check", path, "--persistence", persistence, *backend)
    assert list_outcomes(report) == {outcome}
    assert (report["answer"] == "DOCUMENTED LOSS") == (outcome == "data loss")


def test_an_unsaved_overwrite_is_a_documented_loss(slotlab, write_steps, backend):
    sections = (
        "cluster: {masters: 2, keys: {3300: [b]}}\ntimed-runs: {restart: 1s, traffic: 0}\n"
        "faults: [{crash: A, after-step: 1}]"
    )
    path = write_steps(sections, ["to: A, send: SET b new"])
    assert slotlab.json("check", path, *backend)["answer"] == "DOCUMENTED LOSS"


def test_a_background_save_takes_time(slotlab, write_steps, backend):
    path = write_steps("cluster: {masters: 2}", ["to: B, send: BGSAVE", "to: B, send: SAVE", *MOVE])
    slotlab.expect(3, "already in progress", "check", path, *backend)


def test_a_bystander_without_persistence_has_keys_to_lose(slotlab):
    question = ("--masters", 3, "--replicas", 0, "--restart", "C", "--persistence", "none")
    assert slotlab.json("check", *question)["answer"] == "DOCUMENTED LOSS"


def test_the_question_names_the_persistence_and_the_advice_a_snapshot(slotlab):
    question = ("check", "--masters", 3, "--replicas", 0, "--between", "5,6")
    text = flatten(slotlab.output(*question, "--restart", "B"))
    assert text.startswith("DOCUMENTED LOSS") and "restart from a snapshot" in text
    assert "Send SAVE to B" in text
    assert "snapshot" not in slotlab.output(*question, "--pause", "B")


@pytest.mark.parametrize(
    "guard, outcome",
    [
        ('to: A, send: INFO replication, until: "contains connected_slaves:1"', "data loss"),
        ('to: A, send: INFO replication, until: "contains state=wait_bgsave"', "data loss"),
        ('to: D, send: INFO replication, until: "contains role:slave"', "data loss"),
        ('to: D, send: ROLE, until: "contains handshake"', "data loss"),
        ('to: D, send: INFO replication, until: "contains master_link_status:up"', "done"),
        ('to: D, send: ROLE, until: "contains connected"', "done"),
    ],
)
def test_guard_of_a_new_replica(slotlab, write_steps, backend, guard, outcome):
    steps = [
        "to: D, send: CLUSTER REPLICATE A",
        guard + ", retries: unlimited",
        "to: D, send: CLUSTER FAILOVER TAKEOVER",
    ]
    path = write_steps(NEW_REPLICA, steps)
    status = int(outcome != "done")
    report = slotlab.json("check", path, "--traffic", 0, *backend, status=status)
    assert list_outcomes(report) == {outcome}


@pytest.mark.parametrize("quotes", ("{}", '"{}"', "'{}'", "\u201c{}\u201d"))
def test_quotes_are_no_part_of_a_condition(slotlab, write_steps, quotes):
    guard = "to: A, send: CLUSTER INFO, expect: lacks " + quotes.format("cluster_state:ok")
    path = write_steps("cluster: {masters: 2}", [guard, *MOVE])
    slotlab.expect(3, "condition not met", "check", path)


def test_a_field_that_the_model_lacks_is_no_success(slotlab, write_steps):
    guard = "to: A, send: INFO replication, expect: lacks repl_backlog_active:0"
    path = write_steps("cluster: {masters: 2}", [guard, *MOVE])
    slotlab.expect(3, "repl_backlog_active", "check", path)


@pytest.mark.parametrize("dialect, answer", (("valkey-9", "FAIL"), ("redis-8", "PASS")))
def test_the_search_has_the_reply_before_the_save(timed, write_file, dialect, answer):
    path = write_file(f"""title: t
dialect: {dialect}
cluster: {{A: {{epoch: 1, slots: [0-8191]}}, B: {{epoch: 2, slots: [8192-16383]}},
  B1: {{replica-of: B}}}}
servers: {{failure-detection: false}}
operator:
  fair: true
  steps:
    - {{step: 1, {MOVE[0]}}}
    - {{step: 2, to: B, send: CLUSTER NODES, until: importing 7 A, retries: unlimited,
       on-no-reply: retry}}
faults: [{{crash: B, between-steps: [1, 2]}}]
check: {{eventually-always: [procedure-done]}}
""")
    report = timed.json("check", path, "--no-frequency", status=int(answer == "FAIL"))
    assert report["answer"] == answer


def test_fix_aborts_valkey(slotlab, timed):
    slotlab.expect(1, "SETSLOT in a transaction", "check", FIX)
    assert timed.run("check", FIX, "--no-frequency").returncode in (1, 3)
    assert "assertion" not in slotlab.run("check", FIX, "--dialect", "redis-8").stdout


def test_fix_aborts_valkey_on_a_binary(slotlab):
    slotlab.expect(1, "assertion failed", "check", FIX, "--server", install_server(RELEASES[1]))


def test_a_refused_import_is_the_cause_on_a_binary(slotlab):
    path = "scenarios/evidence/campaign/import-without-replicas.scenario"
    slotlab.expect(1, "NOREPLICAS", "check", path, "--server", install_server(RELEASES[0]))


def test_a_script_has_the_sync_delay_of_a_server_on_a_binary(timed, write_file):
    path = write_file("""title: t
cluster: {A: {slots: [0-16383]}, D: {slots: []}}
script:
  - {to: D, send: CLUSTER REPLICATE A}
  - {sleep: 3s}
  - {to: D, send: INFO replication, assert: contains master_link_status:down}
  - {to: D, send: INFO replication, assert: contains master_link_status:up, within: 5s}
""")
    server = install_server(RELEASES[0])
    timed.output("check", path, "--server", server, "--runs", 1)
