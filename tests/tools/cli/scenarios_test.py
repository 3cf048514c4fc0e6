"""Checks every scenario except scenarios/large, which takes hours, and the causes of violations.

Runs with all nodes; bystander_reduction_test covers pruning.
"""

import json
import re


def test_scenarios_meet_their_expectations_and_have_causes(slotlab):
    result = slotlab.run("check", "--all-nodes", "scenarios", "--json", timeout=3000)
    cases = json.loads(result.stdout)["cases"]
    assert [(case["file"], case["dialect"]) for case in cases if case["status"] != "ok"] == []
    assert result.returncode == 0
    violations = [
        (case["file"], item)
        for case in cases
        for item in case["check"]["properties"]
        if item["severity"]
    ]
    assert len(violations) > 200
    # A cause is given only if the run passes the counterfactual test.
    unexplained = [(file, item["name"]) for file, item in violations if not item["cause"]]
    assert len(unexplained) <= 0.05 * len(violations), unexplained
    for file, item in violations:
        assert not re.search(r"slot 1638[0-3]\b", f"{item['outcome']} {item['cause']}"), file
