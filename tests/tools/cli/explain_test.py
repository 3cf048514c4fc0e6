"""Tests `slotlab check --explain`."""

from harness import EQUAL_EPOCHS, RIGHT_ORDER, ROOT, WRONG_ORDER, save_counterexample


def explain(slotlab, *args, status=0):
    return slotlab.json("check", "--explain", *args, status=status)["explanation"]


def test_critical_ordering_of_wrong_order(slotlab):
    report = explain(slotlab, WRONG_ORDER)
    assert report["violation_kind"] == "permanent"
    assert report["exact"]
    assert report["point_of_no_return"]["event"] == 5
    texts = sorted(item["text"] for item in report["deciding_orderings"])
    between = "after step 5 reaches A and before step 4 reaches B"
    assert texts == [f"B crashes permanently {between}", f"operator aborts {between}"]
    assert [item["text"] for item in report["unavoidable_steps"]] == [
        "step 1 reaches B",
        "step 2 reaches A",
        "step 3 reaches A",
        "step 5 reaches A",
    ]
    assert report["nearest_safe_run"]["first_difference"] == 5
    assert report["nearest_safe_run"]["alternative"]["text"] == "step 4 reaches B"


def test_suggests_another_step_order(slotlab, write_file):
    slotlab.expect(0, "Send step 4 before step 5.", "check", WRONG_ORDER)
    # Reordering two steps does not help if the operator aborts between them.
    path = write_file("""title: t
dialect: redis-7.0
cluster: {masters: 3, keys: {}}
operator: {migrate: 7, to: B, fair: true}
faults: [{abort: operator, between-steps: [1, 2]}]
expect: {no-open-slots: violated}
check: {eventually-always: [no-open-slots]}
""")
    assert "Fix:" not in slotlab.output("check", path)


def test_trace_is_extended_until_the_violation_is_permanent(slotlab, tmp_path):
    path = tmp_path / "shortest.trace"
    # The unreduced search does not continue past the first violation.
    args = ("--search", "full", "--max-depth", 4, "--trace", path)
    slotlab.output("check", WRONG_ORDER, *args, status=3)
    report = slotlab.output("check", "--explain", path)
    assert "Slot 7 is left without an owner (permanent" in report
    assert "Extended:" in report
    assert "exactly when" in report


def test_textbook_model_has_an_exact_condition(slotlab):
    report = explain(slotlab, EQUAL_EPOCHS, status=1)
    assert report["exact"]


def test_no_violation_to_explain(slotlab):
    report = explain(slotlab, RIGHT_ORDER)
    assert report["property"] is None
    assert report["status"] == "no-counterexample"
    slotlab.expect(0, "Nothing to explain", "check", "--explain", RIGHT_ORDER)
    args = ("check", "--explain", RIGHT_ORDER, "--property", "slot-has-owner")
    slotlab.expect(0, "slot-has-owner is not violated", *args)


def test_property_option(slotlab):
    assert explain(slotlab, WRONG_ORDER, "--property", "views-agree")["property"] == "views-agree"
    for name, message in (("ownd", "--property"), ("crashed", "cannot explain")):
        slotlab.expect_error(message, "check", "--explain", WRONG_ORDER, "--property", name)


def test_incomplete_search_has_no_explanation(slotlab):
    args = ("scenarios/manual/right-order.yaml", "--max-states", 10)
    assert explain(slotlab, *args, status=3)["status"] == "inconclusive"
    slotlab.expect(3, "The analysis of all runs was skipped", "check", "--explain", *args)
    output = slotlab.expect(
        3, "depth limit reached", "check", "--explain", WRONG_ORDER, "--max-depth", 2
    )
    assert "--max-states" not in output


def test_exit_status_is_that_of_the_check(slotlab, write_file):
    text = (ROOT / WRONG_ORDER).read_text().replace("owner: violated", "owner: holds")
    assert explain(slotlab, write_file(text), status=1)["status"] == "explained"


def test_saved_trace_is_the_explained_run(slotlab, tmp_path):
    path = save_counterexample(slotlab, tmp_path)
    assert "B crashes" in explain(slotlab, path)["point_of_no_return"]["label"]
    assert "operator aborts" in explain(slotlab, WRONG_ORDER)["point_of_no_return"]["label"]
    slotlab.expect_error("--dialect", "check", "--explain", path, "--dialect", "redis-7.0")


def test_bystanders_are_pruned(slotlab, write_file):
    extra = "".join(f"  N{i}: {{epoch: {i}, slots: [anchor]}}\n" for i in range(4, 10))
    text = (ROOT / WRONG_ORDER).read_text().replace("\noperator:", extra + "operator:")
    report = slotlab.json("check", "--explain", write_file(text))
    assert report["pruned_nodes"]
    cases = report["explanation"]["deciding_orderings"]
    expected = explain(slotlab, WRONG_ORDER)["deciding_orderings"]
    assert [case["text"] for case in cases] == [case["text"] for case in expected]


def test_suite_explains_each_case(slotlab):
    cases = slotlab.json("check", "--explain", RIGHT_ORDER, WRONG_ORDER)["cases"]
    statuses = [case["check"]["explanation"]["status"] for case in cases]
    assert statuses == ["no-counterexample", "explained"]


def test_json_keys_are_documented(slotlab):
    document = (ROOT / "docs/reference/formats.md").read_text(encoding="utf-8")
    report = explain(slotlab, WRONG_ORDER)
    for key in [*report, *report["deciding_orderings"][0], *report["nearest_safe_run"]]:
        assert f"`{key}`" in document
