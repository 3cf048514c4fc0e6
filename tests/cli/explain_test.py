"""Tests the explanation of violations."""

import re

import pytest

from harness import EQUAL_EPOCHS, RIGHT_ORDER, WRONG_ORDER

# The expected cause, by scenario.
CAUSES = {
    "crashes/power-loss-forgets-importing": "B takes slot 7 (step 4) after B loses power",
    "findings/moves-both-ways": (
        "B begins a MIGRATE to A after A begins a MIGRATE to B and before it hears from A"
    ),
    "findings/reshard-after-fix": (
        "D takes slot 12182 (step 4) before it has heard S's new config epoch 4"
    ),
    "findings/two-reshards-at-once": (
        "O takes slot 12182 (two's step second 4) before it has heard D's new config epoch 4"
    ),
    "left-out/without-step-4": "A gives slot 7 away (step 5), and nothing that can follow mends it",
    "manual/wrong-order": (
        "operator stops or B crashes for good after A gives slot 7 away (step 5) "
        "and before B takes slot 7 (step 4)"
    ),
    "order/steps-4-and-5-swapped-but-finished": (
        "A gives slot 7 away (step 5) before B takes slot 7 (step 4), in every run"
    ),
}


def test_critical_ordering_of_wrong_order(slotlab):
    report = slotlab.json("explain", WRONG_ORDER)
    assert report["question"] == "for good"
    assert report["exact"]
    assert report["point_of_no_return"]["event"] == 5
    texts = sorted(item["text"] for item in report["deciding_orderings"])
    between = "after step 5 reaches A and before step 4 reaches B"
    assert texts == [f"B crashes for good {between}", f"operator stops {between}"]
    assert [item["text"] for item in report["unavoidable_steps"]] == [
        "step 1 reaches B",
        "step 2 reaches A",
        "step 3 reaches A",
        "step 5 reaches A",
    ]
    assert report["nearest_safe_run"]["first_difference"] == 5
    assert report["nearest_safe_run"]["does"]["text"] == "step 4 reaches B"


@pytest.mark.parametrize("file, cause", CAUSES.items())
def test_cause(slotlab, file, cause):
    assert slotlab.json("explain", f"scenarios/{file}.yaml")["cause"] == cause


def test_suggests_another_step_order(slotlab):
    assert re.search(
        "^step 4 before step 5: then 'owned' holds in all [0-9,]+ states, "
        "but for a crash of B for good between steps 4 and 5$",
        slotlab.json("explain", WRONG_ORDER)["try"],
    )
    # Reordering two steps does not help if the operator aborts between them.
    stops = slotlab.json("explain", "scenarios/operator-stops/after-step-1.yaml")
    assert stops["try"] is None


def test_trace_is_extended_until_the_violation_is_permanent(slotlab, tmp_path):
    path = tmp_path / "shortest.trace"
    slotlab.output("check", WRONG_ORDER, "--trace", path)
    report = slotlab.output("explain", path)
    assert "added" in report
    assert "exactly when" in report


def test_equal_epochs_name_the_winning_claim(slotlab):
    report = slotlab.json("explain", EQUAL_EPOCHS)
    assert report["exact"]
    assert "A" in report["cause"]


def test_no_violation_to_explain(slotlab):
    report = slotlab.json("explain", RIGHT_ORDER)
    assert report["property"] is None
    assert report["deciding_orderings"] is None
    assert "nothing to explain" in slotlab.output("explain", RIGHT_ORDER)
    slotlab.expect_error("--property", "explain", RIGHT_ORDER, "--property", "ownd")
    slotlab.output("explain", WRONG_ORDER, "--max-states", "10", status=3)
