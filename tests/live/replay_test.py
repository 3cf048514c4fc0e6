"""Directed replay of each kind of event, and of the shipped scenarios, on the server under test."""

import json
import re

import pytest

from harness import ROOT, record_trace

pytestmark = pytest.mark.check_options("--no-frequency")

CLUSTER = """title: t
cluster:
  A: {slots: [3300, anchor], keys: {3300: ["{b}1", "{b}2"]}}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}
servers: {max-elections: 2, max-migrate-timeouts: 1}
faults: [{crash: any, power-loss: true}]
check: {sometimes: [crashed]}
expect: {crashed: reached}
operator:
  steps:
"""
FAILURE = """A loses power; B suspects A; C suspects A; B heartbeat to C; B -> C HEARTBEAT;
    C -> B FAIL; C -> A1 FAIL;"""
REQUEST = "schedules; election delay; A1 -> B AUTH_REQUEST; A1 -> C AUTH_REQUEST;"
VOTES = "B -> A1 AUTH_ACK; C -> A1 AUTH_ACK;"
MIGRATE = ["B CLUSTER SETSLOT 3300 IMPORTING A", 'A MIGRATE B "" 0 1000 KEYS {b}1 {b}2']
SEND_KEYS = "operator; operator; connects;"

# The operator's commands, each after its receiver, and keywords for the events.
RUNS = {
    "election and full sync": (
        ["B PING"],
        FAILURE + REQUEST + VOTES + "A1 -> B HEARTBEAT; A1 -> C HEARTBEAT; A restarts;"
        "A1 heartbeat to A; A1 -> A HEARTBEAT; full sync",
    ),
    "second election": (
        ["B PING"],
        FAILURE + REQUEST + "waiting for votes;" + VOTES + REQUEST + VOTES,
    ),
    "failure cleared": (
        ["B GET {b}1"],
        FAILURE + "operator; A restarts; B undo; A heartbeat to B; A -> B HEARTBEAT",
    ),
    "manual failover postpones a write": (
        ["A1 CLUSTER FAILOVER", "A SET {b}1 x"],
        "operator; MFSTART; operator; A -> A1 HEARTBEAT; A1 -> B AUTH_REQUEST;"
        "A1 -> C AUTH_REQUEST;" + VOTES + "A1 -> A AUTH_REQUEST; A1 -> A HEARTBEAT",
    ),
    "half of a replicated command": (["A MSET {b}1 x {b}3 y"], "operator; replicated"),
    "expiry": (["A SET {b}1 x PX 5000", "A GET {b}1"], "operator; expiry time; deletes; operator"),
    "pause outlasts a longer expiry": (
        ["A SET {b}1 x PX 60000", "A CLIENT PAUSE 5000 WRITE", "A SET {b}3 y"],
        "operator; operator; operator; expiry time",
    ),
    "WAIT": (["A SET {b}1 x", "A WAIT 1 0"], "operator; operator; replicated; acknowledges"),
    "MIGRATE in progress": (MIGRATE, SEND_KEYS + "RESTORE-ASKING; +OK"),
    "MIGRATE times out": (MIGRATE, SEND_KEYS + "times out; RESTORE-ASKING; RESTORE-ASKING"),
    "MIGRATE is refused": (MIGRATE, SEND_KEYS + "B loses power; its connection; refused"),
    "MIGRATE is retried": (MIGRATE, SEND_KEYS + "B loses power; B restarts"),
    "new identity": (["C CLUSTER RESET HARD", "C CLUSTER MEET B"], "operator; operator; MEET"),
}


def list_replays(slotlab, server, *args):
    """Checks scenarios with --server; returns the replays, each with the name of its file."""
    result = slotlab.run("check", *args, "--server", server, "--runs=1", "--json", timeout=7200)
    assert result.returncode in (0, 1, 3), result.stdout + result.stderr
    return [
        {"file": case["file"], **replay, "log": None}
        for case in json.loads(result.stdout)["cases"]
        for replay in case["check"]["server"]["replays"]
    ]


def list_unconfirmed(replays):
    return [replay for replay in replays if replay["status"] != "confirmed"]


@pytest.mark.parametrize("name", RUNS)
def test_events(slotlab, live_options, write_file, name):
    commands, events = RUNS[name]
    steps = [
        "    - {{step: {}, to: {}, send: '{}'}}\n".format(number, *command.split(" ", 1))
        for number, command in enumerate(commands, 1)
    ]
    scenario = write_file(CLUSTER + "".join(steps))
    trace = record_trace(slotlab, scenario, live_options.dialect, events)
    slotlab.expect(0, "confirmed", "check", trace, "--server", live_options.server)


def test_a_pause_postpones_both_migrate_and_an_incoming_key(slotlab, live_options, write_file):
    scenario = write_file("""title: t
cluster:
  A: {slots: [3300, anchor], keys: {3300: ["{b}1"]}}
  B: {slots: [7365, anchor], keys: {7365: ["{c}1"]}}
  C: {slots: [anchor]}
views: {A: {importing: {7365: B}}, C: {importing: {3300: A}}}
check: {sometimes: [procedure-done]}
operators:
  first:
    steps:
      - {step: 1, to: A, send: CLIENT PAUSE 500 WRITE}
      - {step: 2, to: A, send: 'MIGRATE C {b}1 0 1000'}
  second:
    steps:
      - {step: 3, to: B, send: 'MIGRATE A {c}1 0 1000'}
""")
    events = "first; first; second; connects; RESTORE-ASKING; pause; connects"
    trace = record_trace(slotlab, scenario, live_options.dialect, events)
    slotlab.expect(0, "confirmed", "check", trace, "--server", live_options.server)


def test_a_lost_slot_has_keys_that_differ_only_in_case(slotlab, live_options, write_file):
    if live_options.dialect.startswith(("redis-6", "redis-7.0")):
        pytest.skip("these versions do not replicate the deletions")
    scenario = write_file("""title: t
cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}xy", "{b}xY", "{b}Xy", "{b}XY"]}}
  B: {epoch: 2, slots: [anchor]}
  A1: {replica-of: A}
check: {sometimes: [procedure-done]}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 3300 NODE B}
""")
    events = "operator; B heartbeat to A; B -> A HEARTBEAT;" + "replicated;" * 4
    trace = record_trace(slotlab, scenario, live_options.dialect, events)
    slotlab.expect(0, "confirmed", "check", trace, "--server", live_options.server)


def test_events_after_more_than_a_day_are_inconclusive(slotlab, live_options, write_file):
    step = "    - {step: 1, to: A, send: 'SET {b}1 x PX 90000000'}\n"
    scenario = write_file(CLUSTER + step)
    trace = record_trace(slotlab, scenario, live_options.dialect, "operator; expiry time")
    slotlab.expect(3, "longer than a day", "check", trace, "--server", live_options.server)


def test_a_trace_of_the_wrong_dialect_diverges(slotlab, live_options, write_file):
    """Only Valkey replicates SETSLOT before it replies."""
    step = "    - {step: 1, to: A, send: CLUSTER SETSLOT 3300 MIGRATING B}\n"
    scenario = write_file(CLUSTER + step)
    other = "redis-8" if live_options.dialect.startswith("valkey") else "valkey-9"
    for dialect, status, message in [
        (live_options.dialect, 0, "confirmed"),
        (other, 3, "on A, reply to CLUSTER SETSLOT"),
    ]:
        trace = record_trace(slotlab, scenario, dialect, "operator")
        slotlab.expect(status, message, "check", trace, "--server", live_options.server)


def test_atomic_migration(slotlab, live_options):
    if live_options.dialect.startswith("valkey"):
        names = ["late-takeover", "cancelled-after-the-grant", "crash-before-takeover-announced"]
    else:
        names = ["imported-too-late", "crash-before-import-announced", "third-node-and-an-import"]
    replays = list_replays(slotlab, live_options.server, *(f"atomic/{name}" for name in names))
    assert len({replay["file"] for replay in replays}) == len(names)
    assert not list_unconfirmed(replays)


def test_all_scenarios(slotlab, live_options):
    """Scenarios that switch a rule describe no real server."""
    files = [
        path.relative_to(ROOT)
        for path in sorted(ROOT.glob("scenarios/*/*.yaml"))
        if path.parent.name not in ("large", "operations", "handover")
        and not re.search("^rules:", path.read_text(), re.M)
    ]
    replays = list_replays(slotlab, live_options.server, *files)
    unconfirmed = list_unconfirmed(replays)
    assert len(replays) >= 80
    assert len(unconfirmed) <= 0.05 * len(replays), unconfirmed
    assert not [replay for replay in unconfirmed if "/findings/" in replay["file"]]
