"""Checks every scenario except scenarios/large, which takes hours, and the causes of violations.

Runs with all nodes; bystander_reduction_test covers pruning.
"""

import collections
import json
import re

import pytest

from harness import ROOT

pytestmark = pytest.mark.check_options("--no-frequency")

# Many scenarios that were written for Redis 7.0 repeat their search in these dialects.
OLDER_DIALECTS = ("redis-3.0", "redis-7.2", "valkey-8.0")

# The properties that one stream proves and two streams violate, by scenario and dialect. The
# scenarios in rules/ state one stream, because the second hides the effect of their rule.
AGREEMENT = "procedure-done leads to views-agree"
FAIL_WITH_TWO_STREAMS = {
    ("hazards/h08-stale-not-claiming-bit", "redis-7.2"): {"slot-has-owner", AGREEMENT},
    ("lessons/08-failover-does-not-help", "valkey-8.0"): {"views-agree"},
    ("order/steps-4-and-5-swapped-but-finished", "redis-7.0"): {"views-agree"},
    ("reports/late-rumour-reverts-a-finished-move", "redis-7.0"): {"slot-has-owner"},
    ("reports/late-rumour-reverts-a-finished-move", "redis-7.2"): {"slot-has-owner"},
    ("reports/late-rumour-reverts-a-finished-move", "valkey-8.0"): {"slot-has-owner"},
    ("rules/import-finished-by-itself", "redis-7.0"): {"views-agree"},
    ("rules/last-slot-demotes-source", "redis-7.0-last-slot-demotes-source"): {AGREEMENT},
    ("rules/update-masks-not-claiming", "redis-7.2"): {AGREEMENT},
    ("rules/update-to-replicas", "redis-7.0"): {AGREEMENT},
}


def read_scenario(name):
    return (ROOT / "scenarios" / f"{name}.yaml").read_text(encoding="utf-8")


def list_one_stream_scenarios():
    paths = sorted((ROOT / "scenarios").rglob("*.yaml"))
    names = [str(path.relative_to(ROOT / "scenarios").with_suffix("")) for path in paths]
    return [name for name in names if re.search(r"(?m)^network:.*streams: 1", read_scenario(name))]


@pytest.fixture
def check_with_streams(slotlab, write_file, tmp_path):
    """Returns the verdicts of a scenario with this number of streams, by dialect and property."""

    def check(name, streams, *options):
        text = read_scenario(name)
        text, count = re.subn(r"(?m)^(network:.*streams: )\d", rf"\g<1>{streams}", text)
        path = write_file(text if count else f"{text}network: {{streams: {streams}}}\n")
        as_suite = ["--junit", tmp_path / "junit.xml"]  # checks each dialect of the file
        result = slotlab.run("check", path, "--no-reduction", *options, *as_suite, "--json")
        return {
            case["dialect"]: {item["name"]: item["verdict"] for item in case["check"]["properties"]}
            for case in json.loads(result.stdout)["cases"]
        }

    return check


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


@pytest.mark.parametrize("name", list_one_stream_scenarios())
def test_second_stream_changes_no_verdict_within_the_bound(check_with_streams, name):
    """A proof with one stream says nothing about runs in which a packet overtakes another."""
    one, two = (check_with_streams(name, streams, "--delays", 1) for streams in (1, 2))
    assert one and one.keys() == two.keys()
    for dialect, verdicts in two.items():
        changed = {key for key, verdict in verdicts.items() if verdict != one[dialect][key]}
        assert changed <= FAIL_WITH_TWO_STREAMS.get((name, dialect), set()), dialect


@pytest.mark.parametrize("name, dialect", FAIL_WITH_TWO_STREAMS)
def test_failure_needs_the_second_stream(check_with_streams, name, dialect):
    one, two = check_with_streams(name, 1), check_with_streams(name, 2, "--dialect", dialect)
    for key in FAIL_WITH_TWO_STREAMS[name, dialect]:
        assert (one[dialect][key], two[dialect][key]) == ("holds", "violated"), key
    # One stream also proves the other properties that hold, in each dialect.
    assert {verdict for each in one.values() for verdict in each.values()} <= {"holds", "violated"}


def test_documented_order_is_proved_with_two_streams(check_with_streams):
    """The search has 4.1 million states."""
    (verdicts,) = check_with_streams("manual/right-order", 2, "--max-states", "10M").values()
    assert set(verdicts.values()) == {"holds"}
