"""Tests the analysis of crash points and step orders."""

import json

import pytest

from harness import EQUAL_EPOCHS, UNREACHABLE_FAULT, WRONG_ORDER


@pytest.mark.no_sanitize
def test_orders_identifies_critical_steps(slotlab):
    report = slotlab.json("table", WRONG_ORDER, "--orders", "--keep", "1<2<3<4<6")
    assert report["conclusion"] == "safe exactly with step 4 before step 5"
    safe = [" ".join(item["steps"]) for item in report["orders"] if item["safety"] == "safe"]
    assert safe == ["1 2 3 4 5 6", "1 2 3 4 6 5"]
    slotlab.expect_error("no step '9'", "table", WRONG_ORDER, "--orders", "--keep", "1<9")
    many = "scenarios/reports/late-rumour-reverts-a-finished-move.yaml"  # eight steps
    slotlab.expect_error(f"{many}:18:", "table", many, "--orders")
    slotlab.expect_error("--orders", "table", WRONG_ORDER, "--keep", "1<2")
    slotlab.expect_error(
        "--orders excludes --repair", "table", WRONG_ORDER, "--orders", "--repair", "fix"
    )
    truncated = slotlab.json(
        "table", WRONG_ORDER, "--orders", "--keep", "1<2<3<4<6", "--max-depth", "1", status=3
    )
    assert {item["safety"] for item in truncated["orders"]} == {"inconclusive", "UNSAFE"}
    slotlab.expect_error(
        "no order keeps", "table", WRONG_ORDER, "--orders", "--keep", "1<2", "--keep", "2<1"
    )


@pytest.mark.no_sanitize
def test_dependent_procedure_is_rejected(slotlab):
    slotlab.expect_error(
        "waits for others", "table", "scenarios/tools/one-right-after-the-other.yaml"
    )


@pytest.mark.no_sanitize
def test_covers_every_step_and_process(slotlab):
    keys = "scenarios/manual/right-order-with-keys.yaml"
    report = slotlab.json("table", keys)
    assert report["complete"]
    rows = {(row["step"], row["when"], row["process"], row["death"]): row for row in report["rows"]}
    assert len(rows) == len(report["rows"])
    for step in "123456":
        assert (step, "before", "operator", "for good") in rows
        for node in "ABC":
            for crash_kind in ("for good", "comes back"):
                assert (step, "before", node, crash_kind) in rows
    # The source deletes a key only after the target has acknowledged it.
    for (_, _, process, crash_kind), row in rows.items():
        if process == "operator" or crash_kind == "comes back":
            assert not (row["lost"] or row["lost_after_repair"]), row
    assert all(
        rows[("4", "before", "B", "for good")]["ends"][0]["before"]["properties"][name]
        for name in ("owned", "agreed")
    )
    lost = rows[("4", "before", "B", "for good")]["ends"][0]["before"]["lost"]
    assert [text.split()[0] for text in lost] == ["key", "key"]
    both = [
        key
        for end in rows[("3", "within", "A", "comes back")]["ends"]
        for key in end["before"]["keys"]
        if key["at"] == ["A", "B"]
    ]
    assert both


@pytest.mark.no_sanitize
def test_builtin_procedures(slotlab):
    report = slotlab.json("table", "reshard", "--process", "operator")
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
    old = slotlab.json("table", "reshard", "--process", "operator", "--dialect", "redis-3.0")
    assert [row["step"] for row in old["rows"] if row["lost"]] == ["5"]
    fix = slotlab.run("table", "fix", "--process", "operator").stdout
    assert "fix does not repair an abort before 8, before 9" in fix
    slotlab.expect_error("'redis-1' is none", "table", "reshard", "--dialect", "redis-1")


@pytest.mark.parametrize(
    "repair, owners, message",
    (
        ("fix", ["A"], "will not"),
        ("fix-unreachable", ["B"], "done"),
        ("manual", ["B"], "done"),
        ("none", [], ""),
    ),
)
@pytest.mark.no_sanitize
def test_repair_strategies_differ(slotlab, repair, owners, message):
    keys = "scenarios/manual/right-order-with-keys.yaml"
    args = ("table", keys, "--process", "A")

    def owner(row):
        return [after["owners"][0]["owner"] for end in row["ends"] for after in end["after"]]

    row = slotlab.json(*args, "--repair", repair)["rows"][0]
    assert (row["step"], row["death"]) == ("1", "for good")
    assert owner(row) == owners, repair
    for after in row["ends"][0]["after"]:
        assert after["repair"].startswith(message), after


@pytest.mark.no_sanitize
def test_wrong_order_loses_the_slot_before_step_4(slotlab):
    rows = slotlab.json("table", WRONG_ORDER, "--process", "operator")["rows"]
    lost = [(row["step"], row["when"]) for row in rows if row["lost"]]
    assert lost == [("4", "before")]
    assert slotlab.output("table", WRONG_ORDER, "--threads", "1") == slotlab.output(
        "table", WRONG_ORDER, "--threads", "2"
    )


@pytest.mark.no_sanitize
def test_invalid_input_and_truncated_search(slotlab):
    slotlab.expect_error("textbook model", "table", EQUAL_EPOCHS)
    slotlab.expect_error("no operator", "table", "scenarios/lessons/04-ask.yaml")
    slotlab.expect_error("there is no 'D'", "table", WRONG_ORDER, "--process", "D")
    slotlab.expect_error("--repair", "table", WRONG_ORDER, "--repair", "glue")
    slotlab.expect_error("--dialect", "table", WRONG_ORDER, "--dialect", "redis-9.9")
    slotlab.expect_error("No such file", "table", "scenarios/none.yaml")
    truncated = slotlab.json("table", WRONG_ORDER, "--max-states", "10", status=3)
    assert (truncated["complete"], truncated["rows"]) == (False, [])


def test_fix_deletes_keys(slotlab):
    """Observed on Redis 8.6.2 and 8.8.0, Valkey 9.0.3 and 9.1.0: docs/findings.md."""
    for dialect in ("redis-8", "valkey-9"):
        slotlab.expect(
            0,
            "fix can LOSE DATA after an abort within 3",
            "table",
            "reshard",
            "--process",
            "operator",
            "--dialect",
            dialect,
        )
    slotlab.expect(
        0, "fix can delete keys", "table", "fix", "--process", "operator", "--repair", "none"
    )


def test_unreached_steps(slotlab, write_file):
    slotlab.expect(0, "never reaches step 2", "table", write_file(UNREACHABLE_FAULT))


def test_table_hides_neither_outcomes_nor_the_approximated_fix(slotlab):
    text = slotlab.expect(
        0, "this version's --cluster fix", "table", "reshard", "--dialect", "redis-8"
    )
    assert "other ends" not in text


def test_truncated_orders(slotlab):
    text = slotlab.expect(
        3,
        "",
        "table",
        WRONG_ORDER,
        "--orders",
        "--keep",
        "1<2<3<4<6",
        "--max-states",
        100,
        "--json",
    )
    assert not json.loads(text)["complete"]


def test_orders_without_a_requirement(slotlab, write_file):
    text = UNREACHABLE_FAULT.replace("always", "sometimes").replace("holds", "reached")
    slotlab.expect(2, "no property", "table", write_file(text), "--orders")


def test_orders_with_an_unreachable_fault(slotlab, write_file):
    slotlab.expect(
        3, "never injected", "table", write_file(UNREACHABLE_FAULT), "--orders", "--keep", "1<2<3"
    )
