"""The severity of violations."""

import json
from xml.etree import ElementTree

import pytest

from harness import ROOT, is_unchecked

pytestmark = pytest.mark.check_options("--no-frequency")

DEMO = ROOT / "scenarios/demo"


def edit_demo(name, *replacements):
    text = (DEMO / f"{name}.yaml").read_text()
    for old, new in replacements:
        assert old in text
        text = text.replace(old, new)
    return text


def check(slotlab, *args):
    """Returns the report of the first property."""
    return slotlab.json("check", *args)["properties"][0]


def test_same_property_is_transient_if_the_destination_survives(slotlab, write_file):
    path = write_file(edit_demo("wrong-order", ("crash: B,", "crash: C1,")))
    report = check(slotlab, path, "--delays", 0)
    assert report["severity"] == "transient"
    assert "B takes slot 7 (step 4)" in report["outcome"]
    assert report["severity_search"] == "no worse violation found with 0 delays"


@pytest.mark.parametrize("delays, severity", [(0, "transient"), (1, "permanent")])
def test_search_continues_past_a_transient_violation(slotlab, delays, severity):
    report = check(slotlab, DEMO / "unannounced-claim.yaml", "--delays", delays)
    assert report["severity"] == severity
    assert all((need["subject"], need["from"]) == ("gossip", "B") for need in report["needs"])


def test_shortest_counterexample_does_not_hide_a_permanent_one(slotlab):
    report = check(slotlab, ROOT / "scenarios/manual/wrong-order.yaml")
    assert (report["severity"], report["depth"], len(report["trace"])) == ("permanent", 4, 5)


# SOURCE: on Redis 7.0.15 to 8.8.0, this run loses all writes that B1 has acknowledged.
def test_undone_failover_is_permanent_although_the_invariant_recovers(slotlab, tmp_path):
    trace = tmp_path / "run.trace"
    report = check(slotlab, DEMO / "undone-failover.yaml", "--trace", trace)
    assert report["severity"] == "permanent"
    assert "the failover from B to B1 is undone" in report["outcome"]
    assert "on SETSLOT NODE, and bumps its config epoch" in report["cause"]
    assert report["needs"]
    replayed = slotlab.json("show", trace, status=1)["properties"][0]
    assert (replayed["severity"], replayed["holds_at_end"]) == ("permanent", True)


def test_collision_is_transient_if_the_promoted_replica_wins(slotlab, write_file):
    # The smaller ID wins a collision.
    ids = (("B1: {", f"B1: {{id: {'a' * 40}, "), (" B: {", f" B: {{id: {'b' * 40}, "))
    text = edit_demo("undone-failover", *ids, ("pause", "crash"))
    report = check(slotlab, write_file(text), "--delays", 0)
    assert "undone" not in report["outcome"]
    assert report["severity"] == "transient"


WRITE_AND_CRASH = """title: t
cluster:
  A: {slots: [12182, anchor], keys: {12182: [foo]}}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}
clients:
  sessions:
    app: {program: [SET foo 1, GET foo], map: {12182: A}}
faults: [{crash: A, restart: never}]
max-delays: 1
check: {always: [linearizable]}
expect: {linearizable: violated}
"""


# SOURCE: Redis Cluster specification, "Write safety".
def test_unreplicated_write_of_a_crashed_master_is_documented(slotlab, write_file):
    report = check(slotlab, write_file(WRITE_AND_CRASH))
    assert report["severity"] == "documented"
    (need,) = report["needs"]
    assert (need["subject"], need["from"], need["to"]) == ("replication", "A", ["A1"])
    assert need["until"] == "A crashes permanently"


def test_documented_loss_does_not_hide_a_loss_by_the_operator(slotlab, write_file):
    operator = """operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 12182 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 12182 NODE B}
"""
    assert check(slotlab, write_file(WRITE_AND_CRASH + operator))["severity"] == "permanent"


def test_missing_key_on_an_up_to_date_replica_is_not_a_stale_read(slotlab):
    path = ROOT / "scenarios/replicas/read-in-the-middle-of-a-move.yaml"
    assert check(slotlab, path)["severity"] == "permanent"


def test_ci_reports_have_the_severity(slotlab, write_file, tmp_path):
    path = write_file(WRITE_AND_CRASH.replace(": violated", ": holds"))
    junit, sarif = tmp_path / "junit.xml", tmp_path / "sarif.json"
    slotlab.expect(1, "(documented)", "check", path, "--junit", junit, "--sarif", sarif)
    assert ElementTree.parse(junit).find(".//failure").get("type") == "documented"
    (result,) = json.loads(sarif.read_text())["runs"][0]["results"]
    assert result["properties"] == {"severity": "documented"}


@pytest.mark.long
def test_crash_points_with_failover(slotlab):
    args = ["--process", "B", "--delays", 0]
    report = slotlab.json("crash-points", *args, status=1)
    assert report["max_delays"] == 0
    labels = {(cell["failure"], cell["between"]): cell["label"] for cell in report["cells"]}
    assert labels["crashes", "6,end"] == "no failure found"
    assert labels["restarts", "start,1"] == "possibly data loss"


def test_step_orders_under_a_delay_bound_are_not_called_safe(slotlab):
    args = ["--permute-steps", "--keep", "1<2<3<4<6,3<5<6", "--delays", 0]
    report = slotlab.json("crash-points", DEMO / "right-order.yaml", *args, status=1)
    assert [order["answer"] for order in report["orders"]] == ["NO FAILURE FOUND", "FAIL"]
    assert (report["necessary"], report["sufficient"]) == ([{"before": "4", "after": "5"}], [])


MIGRATING_FIRST = """title: t
cluster:
  A: {slots: [12182, anchor]}
  B: {slots: [anchor]}
clients:
  sessions:
    app: {program: [SET foo 1], map: {12182: A}}
check: {always: [bounded-redirects]}
expect: {bounded-redirects: violated}
operator:
  steps:
    - {step: 2, to: A, send: CLUSTER SETSLOT 12182 MIGRATING B}
"""


def test_redirection_loop_is_permanent_unless_it_ends(slotlab, write_file):
    report = check(slotlab, write_file(MIGRATING_FIRST))
    assert (report["name"], report["severity"]) == ("bounded-redirects", "permanent")
    assert slotlab.json("check", write_file(MIGRATING_FIRST))["outcome"] == "outage"
    text = MIGRATING_FIRST + "    - {step: 1, to: B, send: CLUSTER SETSLOT 12182 IMPORTING A}\n"
    assert check(slotlab, write_file(text))["severity"] == "transient"


# The slot is lost only after MSET, which overflows a replication link of the default size.
OVERFLOW_AND_CRASH = """title: t
cluster:
  A: {slots: [7, 12182], keys: {12182: [foo]}}
  B: {slots: [anchor]}
  A1: {replica-of: A}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - step: write
      to: A
      send: MSET {foo}a 1 {foo}b 1 {foo}c 1 {foo}d 1 {foo}e 1 {foo}f 1 {foo}g 1 {foo}h 1 {foo}i 1
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
faults: [{crash: B, restart: never, between-steps: [write, 4]}]
check: {always: [slot-has-owner]}
expect: {slot-has-owner: violated}
"""


def test_transient_violation_does_not_hide_a_permanent_one_that_overflows(slotlab, write_file):
    assert check(slotlab, write_file(OVERFLOW_AND_CRASH))["severity"] == "permanent"


@pytest.mark.long
def test_stated_capacity_that_hides_a_permanent_violation_is_inconclusive(slotlab, write_file):
    text = OVERFLOW_AND_CRASH.split("check:")[0] + "network: {max-messages-in-flight: 3}\n"
    assert is_unchecked(slotlab.json("check", write_file(text), status=3), "overflows a link")
