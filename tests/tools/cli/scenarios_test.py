"""Checks every scenario except scenarios/large, which takes hours, and the causes of violations.

Runs with all nodes; bystander_reduction_test covers pruning.
"""

import collections
import json
import re

import pytest

pytestmark = pytest.mark.check_options("--no-frequency")

# Many scenarios that were written for Redis 7.0 repeat their search in these dialects.
OLDER_DIALECTS = ("redis-3.0", "redis-7.2", "valkey-8.0")


def check_suite(slotlab, *args):
    """Returns the cases, all of which must meet their expectations."""
    result = slotlab.run("check", "--no-reduction", *args, "--json", timeout=3000)
    cases = json.loads(result.stdout)["cases"]
    assert [(case["file"], case["dialect"]) for case in cases if case["status"] != "ok"] == []
    assert result.returncode == 0
    return cases


def assert_violations_have_causes(cases, minimum):
    violations = [
        (case["file"], item)
        for case in cases
        for item in case["check"]["properties"]
        if item["severity"]
    ]
    assert len(violations) > minimum
    # A cause is given only if the run passes the counterfactual test.
    unexplained = [(file, item["name"]) for file, item in violations if not item["cause"]]
    assert len(unexplained) <= 0.05 * len(violations), unexplained
    for file, item in violations:
        assert not re.search(r"slot 1638[0-3]\b", f"{item['outcome']} {item['cause']}"), file


def test_each_scenario_meets_its_expectations(slotlab, tmp_path):
    listed = slotlab.json("check", "scenarios", "--max-states", 1, "--delays", 0, status=3)["cases"]
    files = collections.defaultdict(list)
    for case in listed:
        files[case["dialect"]].append(case["file"])
    for dialect in OLDER_DIALECTS:
        files[dialect] = [file for file in files[dialect] if file not in files["redis-7.0"]]
    as_suite = ["--junit", tmp_path / "junit.xml"]  # even for a single file
    cases = [
        case
        for dialect, paths in files.items()
        if paths
        for case in check_suite(slotlab, *paths, "--dialect", dialect, *as_suite)
    ]
    assert {case["file"] for case in cases} == {case["file"] for case in listed}
    assert_violations_have_causes(cases, minimum=100)


def test_every_dialect_meets_its_expectations(slotlab):
    assert_violations_have_causes(check_suite(slotlab, "scenarios"), minimum=200)
