"""Tests the analysis of crash points and step orders."""

import pytest

from harness import EQUAL_EPOCHS, ROOT, UNREACHABLE_FAULT, UNREACHABLE_STEP, WRONG_ORDER

PERMUTE = "--permute-steps"
WITH_KEYS = "scenarios/manual/right-order-with-keys.yaml"
WITH_REPLICAS = "scenarios/crashes/with-keys-and-replicas.yaml"
ABORTED_MIGRATION = """title: The operator aborts after step {step}
dialect: redis-7.0
cluster: {{A: {{slots: [7, anchor]}}, B: {{slots: [anchor]}}, C: {{slots: [anchor]}}}}
operator: {{migrate: 7, to: B, fair: true}}
faults: [{{abort: operator, between-steps: [{step}, {next_step}]}}]
check:
  always: [slot-has-owner]
  eventually-always: [views-agree, no-open-slots, procedure-terminates]
  sometimes: [operator-aborted]
expect:
  slot-has-owner: holds
  views-agree: holds
  no-open-slots: {closed}
  procedure-terminates: holds
  operator-aborted: reached
"""


def list_outcomes(rows):
    """Returns all pairs of a state after the crash and a state after its repair."""
    outcomes = []
    for row in rows:
        for end in row["end_states"]:
            outcomes += [(end["before_repair"], state) for state in end["after_repair"]]
    return outcomes


def analyze(slotlab, file, process, crash_kind, repair, *options):
    args = ("--process", process, "--repair", repair, *options)
    rows = slotlab.json("crash-points", file, *args)["rows"]
    outcomes = list_outcomes(row for row in rows if row["crash"] == crash_kind)
    assert outcomes
    return outcomes


def list_lost_keys(state):
    return [key["key"] for key in state["keys"] if not key["nodes"]]


# SOURCE: the documentation of CLUSTER SETSLOT. Only SETSLOT NODE closes the slot on a node.
@pytest.mark.parametrize("step, open_on", [(1, "B"), (2, "AB"), (3, "AB"), (4, "A"), (5, "")])
@pytest.mark.no_sanitize
def test_abort_leaves_the_slot_open_until_step_5(slotlab, write_file, step, open_on):
    closed = "violated" if open_on else "holds"
    path = write_file(ABORTED_MIGRATION.format(step=step, next_step=step + 1, closed=closed))
    assert slotlab.json("check", path)["as_expected"]
    rows = slotlab.json("crash-points", path, "--process", "operator")["rows"]
    (row,) = [each for each in rows if (each["when"], each["step"]) == ("before", str(step + 1))]
    (state,) = [end["before_repair"] for end in row["end_states"]]
    assert sorted(each["node"] for each in state["open_slots"]) == list(open_on)
    assert state["properties"]["slot-has-owner"] and state["properties"]["views-agree"]


@pytest.mark.no_sanitize
def test_orders_identifies_critical_steps(slotlab):
    report = slotlab.json("crash-points", WRONG_ORDER, PERMUTE, "--keep", "1<2<3<4<6")
    assert report["sufficient"] == [{"before": "4", "after": "5"}]
    assert report["necessary"] == [{"before": step, "after": "5"} for step in "1234"]
    safe = [" ".join(item["steps"]) for item in report["orders"] if item["safety"] == "safe"]
    assert safe == ["1 2 3 4 5 6", "1 2 3 4 6 5"]
    slotlab.expect_error(
        "unknown step '9'", "crash-points", WRONG_ORDER, PERMUTE, "--keep", "1<9"
    )
    many = "scenarios/reports/late-rumour-reverts-a-finished-move.yaml"  # eight steps
    line = (ROOT / many).read_text().split("- {")[0].count("\n") + 1  # the first step
    slotlab.expect_error(f"{many}:{line}:", "crash-points", many, PERMUTE)
    slotlab.expect_error(PERMUTE, "crash-points", WRONG_ORDER, "--keep", "1<2")
    slotlab.expect_error(
        f"{PERMUTE} excludes --repair", "crash-points", WRONG_ORDER, PERMUTE, "--repair", "fix"
    )
    truncated = slotlab.json(
        "crash-points", WRONG_ORDER, PERMUTE, "--keep", "1<2<3<4<6", "--max-states", "10", status=3
    )
    assert {item["safety"] for item in truncated["orders"]} == {"inconclusive", "unsafe"}
    slotlab.expect_error(
        "cycle", "crash-points", WRONG_ORDER, PERMUTE, "--keep", "1<2", "--keep", "2<1"
    )


@pytest.mark.no_sanitize
def test_dependent_procedure_is_rejected(slotlab):
    slotlab.expect_error(
        "waits for another actor", "crash-points", "scenarios/tools/one-right-after-the-other.yaml"
    )


@pytest.mark.no_sanitize
def test_covers_every_step_and_process(slotlab):
    report = slotlab.json("crash-points", WITH_KEYS)
    assert report["complete"]
    rows = {(row["step"], row["when"], row["process"], row["crash"]): row for row in report["rows"]}
    assert len(rows) == len(report["rows"])
    for step in "123456":
        assert (step, "before", "operator", "permanent") in rows
        for node in "ABC":
            for crash_kind in ("permanent", "restart"):
                assert (step, "before", node, crash_kind) in rows
    # The source deletes a key only after the target has acknowledged it.
    for (_, _, process, crash_kind), row in rows.items():
        if process == "operator" or crash_kind == "restart":
            assert not (row["lost"] or row["lost_after_repair"]), row
    # Between steps 3 and 4, the source owns the slot but the target has the keys.
    state = rows[("4", "before", "B", "permanent")]["end_states"][0]["before_repair"]
    assert state["properties"]["slot-has-owner"] and state["properties"]["views-agree"]
    assert [text.split()[0] for text in state["lost"]] == ["key", "key"]
    both = [
        key
        for end in rows[("3", "during", "A", "restart")]["end_states"]
        for key in end["before_repair"]["keys"]
        if key["nodes"] == ["A", "B"]
    ]
    assert both
    # The source is dispensable once it has sent all keys, and the bystander always is.
    for (step, _, process, crash_kind), row in rows.items():
        if process in "AC" and crash_kind == "permanent":
            assert row["lost"] == (process == "A" and step in "123"), row


@pytest.mark.no_sanitize
def test_builtin_procedures(slotlab):
    report = slotlab.json("crash-points", "reshard", "--process", "operator")
    assert [row["step"] for row in report["rows"] if row["when"] == "before"] == [
        "1",
        "2",
        "3",
        "4",
        "5",
        "6",
    ]
    assert not any(row["lost"] for row in report["rows"])
    # Redis 3.0 updates the source first, so an abort at that point leaves the slot unowned.
    old = slotlab.json("crash-points", "reshard", "--process", "operator", "--dialect", "redis-3.0")
    assert [row["step"] for row in old["rows"] if row["lost"]] == ["5"]
    fix = slotlab.run("crash-points", "fix", "--process", "operator", "--verbose").stdout
    assert "fix does not repair an abort before step 8, before step 9" in " ".join(fix.split())
    slotlab.expect_error(
        "unknown dialect 'redis-1'", "crash-points", "reshard", "--dialect", "redis-1"
    )


@pytest.mark.parametrize(
    "repair, owners, message",
    (
        ("fix", ["A"], "refused to run"),
        ("fix-unreachable", ["B"], "done"),
        ("manual", ["B"], "done"),
        ("none", [], ""),
    ),
)
@pytest.mark.no_sanitize
def test_repair_strategies_differ(slotlab, repair, owners, message):
    args = ("crash-points", WITH_KEYS, "--process", "A")

    def owner(row):
        return [state["owners"][0]["owner"] for _, state in list_outcomes([row])]

    row = slotlab.json(*args, "--repair", repair)["rows"][0]
    assert (row["step"], row["crash"]) == ("1", "permanent")
    assert owner(row) == owners, repair
    for after in row["end_states"][0]["after_repair"]:
        assert after["repair_status"].startswith(message), after


@pytest.mark.no_sanitize
def test_wrong_order_loses_the_slot_before_step_4(slotlab):
    rows = slotlab.json("crash-points", WRONG_ORDER, "--process", "operator")["rows"]
    lost = [(row["step"], row["when"]) for row in rows if row["lost"]]
    assert lost == [("4", "before")]
    assert slotlab.output("crash-points", WRONG_ORDER, "--threads", "1") == slotlab.output(
        "crash-points", WRONG_ORDER, "--threads", "2"
    )


@pytest.mark.no_sanitize
def test_invalid_input_and_truncated_search(slotlab):
    slotlab.expect_error("textbook model", "crash-points", EQUAL_EPOCHS)
    slotlab.expect_error("no operator", "crash-points", "scenarios/lessons/04-ask.yaml")
    slotlab.expect_error(
        "unknown node or operator 'D'", "crash-points", WRONG_ORDER, "--process", "D"
    )
    slotlab.expect_error("--repair", "crash-points", WRONG_ORDER, "--repair", "glue")
    slotlab.expect_error("unknown dialect", "crash-points", WRONG_ORDER, "--dialect", "redis-9.9")
    slotlab.expect_error("No such file", "crash-points", "scenarios/none.yaml")
    truncated = slotlab.json("crash-points", WRONG_ORDER, "--max-states", "10", status=3)
    assert (truncated["complete"], truncated["rows"]) == (False, [])


def test_fix_deletes_keys(slotlab):
    """Observed on Redis 8.6.2 and 8.8.0, Valkey 9.0.3 and 9.1.0: docs/findings.md."""
    for dialect in ("redis-8", "valkey-9"):
        slotlab.expect(
            0,
            "fix can LOSE DATA after an abort during step 3",
            "crash-points",
            "reshard",
            "--process",
            "operator",
            "--dialect",
            dialect,
            "--verbose",
        )
    slotlab.expect(
        0, "fix can delete keys", "crash-points", "fix", "--process", "operator", "--repair", "none"
    )


def test_unreached_steps(slotlab, write_file):
    slotlab.expect(3, "no run completes step 1", "crash-points", write_file(UNREACHABLE_FAULT))


def test_text_report_shows_every_outcome_and_the_approximated_fix(slotlab):
    args = ("crash-points", "reshard", "--dialect", "redis-8", "--process", "A")
    text = " ".join(slotlab.expect(0, "redis-cli 7.0.15", *args, "--verbose").split())
    for crashed, repaired in list_outcomes(slotlab.json(*args)["rows"]):
        assert crashed["text"] in text and repaired["text"] in text


def test_truncated_orders(slotlab):
    args = ("crash-points", WRONG_ORDER, PERMUTE, "--keep", "1<2<3<4<6", "--max-states", "100")
    report = slotlab.json(*args, status=3)
    assert (report["complete"], report["necessary"]) == (False, [])


@pytest.mark.parametrize("constraint", ("1", "1<2<", "1<2,3", ""))
def test_malformed_constraint(slotlab, constraint):
    slotlab.expect_error("--keep", "crash-points", WRONG_ORDER, PERMUTE, "--keep", constraint)


@pytest.mark.no_sanitize
def test_orders_of_a_tool(slotlab):
    report = slotlab.json("crash-points", "reshard", PERMUTE, "--keep", "1<2<3<4<6,3<5<6")
    assert report["sufficient"] == [{"before": "4", "after": "5"}]


def test_rebalance_migrates_the_key(slotlab):
    rows = slotlab.json("crash-points", "rebalance", "--process", "operator")["rows"]
    locations = [crashed["keys"][0]["nodes"] for crashed, _ in list_outcomes(rows)]
    assert (locations[0], locations[-1]) == (["A"], ["B"])


def test_orders_without_a_requirement(slotlab, write_file):
    text = UNREACHABLE_FAULT.replace("always", "sometimes").replace("holds", "reached")
    slotlab.expect(2, "no property", "crash-points", write_file(text), PERMUTE)


def test_orders_with_an_unreachable_fault(slotlab, write_file):
    path = write_file(UNREACHABLE_FAULT)
    text = slotlab.expect(3, "never injected", "crash-points", path, PERMUTE, "--keep", "1<2<3")
    assert "INCONCLUSIVE: no order reaches the fault '" in text


def test_orders_are_inconclusive_if_none_completes(slotlab, write_file):
    path = write_file(UNREACHABLE_STEP)
    text = slotlab.expect(3, "INCONCLUSIVE: no order completes", "crash-points", path, PERMUTE)
    assert "no run completes step 1" in text and "SAFE" not in text


def test_blocked_order_is_not_safe(slotlab, write_file):
    # B accepts step 1 only after step 2 has made it the owner.
    text = UNREACHABLE_STEP.replace("SETSLOT 7 STABLE", "SETSLOT 7 NODE B", 1)
    report = slotlab.json("crash-points", write_file(text), PERMUTE, "--keep", "1<3,2<3")
    assert [(order["safety"], order["blocked_reason"]) for order in report["orders"]] == [
        ("blocked", "no run completes step 1"),
        ("safe", None),
    ]


@pytest.mark.parametrize("repair", ("fix-unreachable", "manual"))
@pytest.mark.no_sanitize
def test_repair_without_the_source_keeps_the_migrated_keys(slotlab, repair):
    outcomes = analyze(slotlab, WITH_KEYS, "A", "permanent", repair)
    assert {len(list_lost_keys(crashed)) for crashed, _ in outcomes} == {0, 1, 2}
    for crashed, repaired in outcomes:
        assert repaired["owners"][0]["views"] == {"B": "B", "C": "B"}
        assert (repaired["keys"], repaired["open_slots"]) == (crashed["keys"], [])


@pytest.mark.no_sanitize
def test_duplicate_keys_need_replace(slotlab):
    """MIGRATE without REPLACE fails with BUSYKEY if its target already has the key."""
    outcomes = analyze(slotlab, WITH_KEYS, "B", "restart", "fix")
    failed = [pair for pair in outcomes if pair[1]["repair_status"] != "done"]
    assert failed
    for crashed, repaired in failed:
        assert "BUSYKEY" in repaired["repair_status"]
        assert ["A", "B"] in [key["nodes"] for key in crashed["keys"]]
    for _, repaired in analyze(slotlab, WITH_KEYS, "B", "restart", "fix-replace"):
        assert all(repaired["properties"].values()), repaired


# Replication is asynchronous, so the source can delete a key that the target's replica lacks.
@pytest.mark.parametrize("master, loses_key", (("A", False), ("B", True)))
@pytest.mark.no_sanitize
def test_takeover_restores_the_slot_and_the_replicated_keys(slotlab, master, loses_key):
    outcomes = analyze(slotlab, WITH_REPLICAS, master, "permanent", "takeover", "--delays", 1)
    for crashed, repaired in outcomes:
        assert repaired["properties"]["slot-has-owner"] and repaired["properties"]["views-agree"]
        assert list_lost_keys(repaired) == list_lost_keys(crashed)
    assert any(list_lost_keys(repaired) for _, repaired in outcomes) == loses_key
    assert any(repaired["owners"][0]["owner"] == f"{master}1" for _, repaired in outcomes)
    assert any("BUSYKEY" in repaired["repair_status"] for _, repaired in outcomes)
