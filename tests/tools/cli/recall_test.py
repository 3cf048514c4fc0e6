"""The bounded searches find the failures that are known to exist."""

import json
import re

import pytest

from harness import ROOT

pytestmark = pytest.mark.check_options("--no-frequency")

MAX_MISSED = 2  # pairs of built-in scenario and property
# In one dialect each, these fail only if a packet overtakes another. Only the walks find that, as
# scenarios_test requires: two delays are too few, or for the first, have too many states.
BEYOND_TWO_DELAYS = (
    "scenarios/failover/guarded-atomic-valkey.yaml",
    "scenarios/hazards/h08-stale-not-claiming-bit.yaml",
    "scenarios/lessons/08-failover-does-not-help.yaml",
)


def list_properties(slotlab, *args):
    """Returns the file and the result of each property, once for each dialect."""
    suite = json.loads(slotlab.run("check", *args, "--json", timeout=3600).stdout)
    return [(case["file"], each) for case in suite["cases"] for each in case["check"]["properties"]]


def find_missed(properties):
    expected = [(file, each) for file, each in properties
                if each["expected"] == "violated" and each["modality"] != "sometimes"]
    assert expected
    return {(file, each["name"]) for file, each in expected if each["verdict"] != "violated"}


def test_no_assumption_hides_a_violation(slotlab):
    paths = ("tests/data/assumptions", "tests/data/failover")
    assert not find_missed(list_properties(slotlab, *paths))


def test_two_delays_find_the_violations_of_the_scenarios_and_no_others(slotlab):
    properties = list_properties(slotlab, "scenarios", "--delays", 2, "--max-states", "1M")
    missed = [pair for pair in find_missed(properties) if pair[0] not in BEYOND_TWO_DELAYS]
    assert len(missed) <= MAX_MISSED
    for file, each in properties:
        # A scenario whose own bound is lower may have further violations.
        if not re.search(r"(?m)^max-delays: [01]\b", (ROOT / file).read_text()):
            assert {each["expected"], each["verdict"]} != {"holds", "violated"}, file


@pytest.mark.parametrize("number", (6, 7, 8))
def test_a_failure_beyond_the_budget_is_not_ruled_out(slotlab, number):
    (path,) = ROOT.glob(f"tests/data/ladder/{number}-*.yaml")
    report = json.loads(slotlab.run("check", path, "--json").stdout)
    assert report["properties"][0]["verdict"] != "holds"
