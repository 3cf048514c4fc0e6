"""The judge follows what a scenario does: what it puts at risk, and what it asks for."""

import re

import pytest
from harness import split_report

pytestmark = pytest.mark.check_options("--delays", "0", "--runs", "2")

MOVE = [
    "to: B, send: CLUSTER SETSLOT 3300 IMPORTING A",
    "to: A, send: CLUSTER SETSLOT 3300 MIGRATING B",
    "migrate-keys: 3300, from: A, to: B",
    "to: B, send: CLUSTER SETSLOT 3300 NODE B",
    "to: A, send: CLUSTER SETSLOT 3300 NODE B",
]
WITH_KEY = "{masters: 2, keys: {3300: [b]}}"


@pytest.fixture
def check(slotlab, write_file):
    def run(cluster, steps, status, sections=""):
        lines = "".join(f"    - {{step: {i}, {step}}}\n" for i, step in enumerate(steps, 1))
        text = f"title: t\ncluster: {cluster}\n{sections}\noperator:\n  steps:\n{lines}"
        return slotlab.json("check", write_file(text), status=status)

    return run


def list_outcomes(report):
    return {name for name, each in report["timed_runs"]["outcomes"].items() if each["runs"] > 0}


@pytest.mark.parametrize(
    "cluster", ("{masters: 2}", WITH_KEY, "{A: {slots: [3300, anchor]}, B: {slots: [anchor]}}")
)
def test_flush_loses_the_slots_that_a_master_keeps(check, cluster):
    report = check(cluster, [*MOVE, "to: A, send: FLUSHALL"], 1)
    assert list_outcomes(report) == {"data loss"}


def test_flush_of_a_master_without_slots_loses_nothing(check):
    cluster = "{A: {slots: [3300]}, B: {slots: [anchor]}}"
    check(cluster, [*MOVE, "to: A, send: FLUSHALL"], 0, "servers: {allow-replica-migration: false}")


@pytest.mark.parametrize("keys", ("", ", keys: {7: 3}"))
def test_takeover_by_an_empty_replica_fails(check, keys):
    cluster = f"{{A: {{slots: [0-8191]{keys}}}, B: {{slots: [8192-16383]}}, D: {{slots: []}}}}"
    steps = ["to: D, send: CLUSTER REPLICATE A", "to: D, send: CLUSTER FAILOVER TAKEOVER"]
    assert list_outcomes(check(cluster, steps, 1)) == {"data loss"}


@pytest.mark.parametrize("command", ("SET b new", "EXPIRE b 86400", "PEXPIRE b 1", "DEL b"))
def test_own_write_is_no_loss(check, command):
    report = check(WITH_KEY, [f"to: A, send: {command}", *MOVE], 0)
    assert list_outcomes(report) == {"done"}


@pytest.mark.parametrize(
    "step",
    ("to: A, send: EXPIRE b 86400", "to: B, send: DEL b, on-error: continue",
     "to: A, send: APPEND b x"),
)
def test_a_write_that_removes_nothing_excuses_no_loss(check, step):
    steps = [step, MOVE[0], MOVE[3]]
    report = check(WITH_KEY, steps, 1, "check: {always: [no-key-loss]}")
    assert report["properties"][0]["verdict"] == "violated"


def test_a_key_with_a_long_ttl_can_be_lost(check):
    sections = "faults: [{crash: B, after-step: 6}]"
    report = check(WITH_KEY, ["to: A, send: EXPIRE b 86400", *MOVE], 0, sections)
    assert (report["answer"], list_outcomes(report)) == ("DOCUMENTED LOSS", {"data loss"})


def test_own_write_excuses_no_other_reply(check):
    sections = "clients: {sessions: {c: {program: [GET b]}}}\ncheck: {always: [linearizable]}"
    check(WITH_KEY, ["to: A, send: SET b new", MOVE[0], MOVE[3]], 1, sections)


def test_client_may_read_the_own_write(check):
    reader = "clients: {sessions: {c: {program: [GET b], map: {3300: A}}}}"
    check(WITH_KEY, ["to: A, send: SET b new"], 0, reader)


COPY = """to: A, send: 'MIGRATE B "" 0 5000 COPY KEYS b'"""


@pytest.mark.parametrize("steps", (
    [MOVE[0], COPY, "to: A, send: SET b new", MOVE[3]],
    [COPY + ", on-error: continue", "to: A, send: DEL b"],
), ids=("write after the copy", "deletion after a refused copy"))
def test_own_write_hides_no_loss(check, steps):
    check(WITH_KEY, steps, 1, "check: {always: [no-lost-writes]}")


@pytest.mark.parametrize("view_of_a", ("owners", "migrating"))
def test_traffic_has_no_key_on_a_source_that_redirects_it(check, view_of_a):
    cluster = "{A: {slots: [0-8191]}, B: {slots: [8192-16383], keys: {3300: [b]}}}"
    views = f"views: {{A: {{{view_of_a}: {{3300: B}}}}, B: {{importing: {{3300: A}}}}}}"
    assert list_outcomes(check(cluster, MOVE[3:], 0, views)) == {"done"}


def test_false_suspicion_takes_a_node_timeout(slotlab, write_file):
    path = write_file("""title: t
cluster:
  A: {slots: [0-5460], keys: {7: 1}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  B1: {replica-of: B}
servers: {max-false-suspicions: 2}
operator: {migrate: 7, from: A, to: B}
""")
    report = split_report(slotlab.output("check", path, status=1))
    assert re.search("Needs: Gossip from B to .* is late by at least 15 s", report["Table"])


@pytest.mark.parametrize("order", ("1,2", "2,1"))
def test_stray_claim_is_not_the_goal(slotlab, write_file, order):
    path = write_file("""title: t
dialect: valkey-9
cluster:
  A: {epoch: 3, slots: [0-5460]}
  B: {epoch: 2, slots: [5461-10922]}
  C: {epoch: 1, slots: [10923-16383]}
operator:
  steps:
    - {step: 1, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B}
    - {step: 2, to: C, send: CLUSTER SETSLOT 7 NODE C}
""")
    text = " ".join(slotlab.run("check", path, "--order", order).stdout.split())
    assert "moves from A to B" in text and "two destinations: step 2" in text
    assert "has not happened" not in text
