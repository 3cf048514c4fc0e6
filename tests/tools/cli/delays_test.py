"""Delay-bounded checks: verdicts, exit statuses and reports."""

import json

import pytest

from harness import RIGHT_ORDER, ROOT, SMALL_MODEL, UNREACHABLE_FAULT, is_unchecked, mask_json

pytestmark = pytest.mark.check_options("--no-frequency")

# With one delay, an election can expire. The replica then tries again.
FAILOVER = """title: t
cluster:
  A: {slots: [7, anchor]}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}
servers: {max-elections: 1}
faults: [{crash: A, restart: never}]
check: {eventually-always: [slot-has-owner]}
expect: {slot-has-owner: holds}
"""

# SOURCE: a separate implementation of delay bounding found the same violations without a delay.
LEVEL_0_VIOLATIONS = {
    1: set(),
    2: set(),
    3: {"slot-has-owner", "views-agree"},
    4: {"one-owner", "views-agree"},
    5: {"one-owner"},
    6: {"no-key-loss", "no-lost-writes"},
    7: {"one-owner", "no-key-loss"},
    8: {"one-owner"},
}


def find_ladder(number):
    return next((ROOT / "tests/data/ladder").glob(f"{number}-*.yaml"))


def select(report, verdict):
    return {entry["name"] for entry in report["properties"] if entry["verdict"] == verdict}


@pytest.mark.long
@pytest.mark.parametrize("number", LEVEL_0_VIOLATIONS)
def test_level_0_of_the_ladder(slotlab, number):
    # Files 5 to 8 also expect violations that need delays.
    report = slotlab.json("check", find_ladder(number), "--delays", 0, status=3 * (number > 4))
    assert report["bounded"]["completed_delays"] == 0
    assert select(report, "violated") == LEVEL_0_VIOLATIONS[number]
    assert select(report, "holds") == {"promoted-and-unowned" if number == 3 else "promoted"}
    assert not select(report, "inconclusive")


def test_expired_election_is_not_a_violation(slotlab, write_file):
    report = slotlab.json("check", write_file(FAILOVER), "--delays", 2)
    assert (report["verdict"], report["bounded"]["completed_delays"]) == ("bounded", 2)
    assert report["as_expected"] and "1 election" in report["bounds_hit"]


def test_ambiguous_history_is_inconclusive(slotlab, write_file):
    path = write_file(f"""title: t
cluster: {{A: {{slots: [3300]}}}}
clients: {{sessions: {{c: {{program: [[{"SET b 1, DEL b, " * 8}GET b]]}}}}}}
check: {{always: [linearizable]}}
expect: {{linearizable: holds}}
""")
    report = slotlab.json("check", path, "--delays", 1, status=3)
    assert report["answer"] == "INCONCLUSIVE" and is_unchecked(report, "history is too ambiguous")


def test_failover_without_a_majority_is_a_violation(slotlab, write_file):
    path = write_file(FAILOVER.replace("  C: {slots: [anchor]}\n", ""))
    (finding,) = slotlab.json("check", path, "--delays", 0, status=1)["findings"]
    assert (finding["property"], finding["severity"]) == ("slot-has-owner", "permanent")


def test_scenario_key_requests_a_bound_and_the_option_overrides_it(slotlab, write_file, tmp_path):
    path = write_file(FAILOVER + "max-delays: 1\n")
    report = slotlab.json("check", path)
    assert (report["verdict"], report["complete"]) == ("bounded", False)
    assert report["bounded"]["completed_delays"] == 1
    assert slotlab.json("check", path, "--delays", 0)["bounded"]["completed_delays"] == 0
    assert slotlab.json("check", path, "--dialect", "valkey-9")["as_expected"] is True
    junit = tmp_path / "results.xml"
    slotlab.expect(0, "bounded: all runs with up to 1 delay", "check", path, "--junit", junit)
    assert "<system-out>bounded: all runs with up to 1 delay" in junit.read_text()


def test_missing_expected_violation_is_inconclusive(slotlab, write_file, tmp_path):
    junit = tmp_path / "results.xml"
    path = write_file(FAILOVER.replace("holds", "violated"))
    message = "not violated within the bound; expected: violated"
    slotlab.expect(3, message, "check", path, "--delays", 0, "--junit", junit)
    assert f'message="slot-has-owner is {message}' in junit.read_text()
    assert slotlab.json("check", path, "--delays", 0, status=3)["answer"] == "INCONCLUSIVE"


def test_incomplete_level_is_inconclusive(slotlab):
    args = ["check", find_ladder(2), "--delays", 1, "--max-states", 5000]
    report = slotlab.json(*args, status=3)
    assert (report["answer"], report["findings"]) == ("INCONCLUSIVE", [])
    assert (report["bounded"]["requested_delays"], report["bounded"]["completed_delays"]) == (1, 0)


def test_unreached_fault_is_inconclusive(slotlab, write_file):
    path = write_file(UNREACHABLE_FAULT)
    report = slotlab.json("check", path, "--delays", 1, status=3)
    assert report["answer"] == "INCONCLUSIVE" and is_unchecked(report, "no run reaches the fault")


def test_unreached_condition_is_inconclusive(slotlab, write_file):
    text = FAILOVER.split("faults:")[0]
    path = write_file(text + "check: {sometimes: [promoted]}\nexpect: {promoted: unreachable}\n")
    report = slotlab.json("check", path, "--delays", 0, status=3)
    assert select(report, "inconclusive") == {"promoted"} and is_unchecked(report, "not reached")
    assert report["bounded"]["completed_delays"] == 0


def test_plain_check_finds_a_deep_violation_at_any_thread_count(slotlab):
    args = ["check", "tests/data/failover/step-4-undoes-a-failover.yaml", "--json", "--threads"]
    one, two = (mask_json(slotlab.output(*args, threads)) for threads in (1, 2))
    assert one == two
    assert '"found_by": "level"' in one
    assert '"stopped_by": "decided"' in one


def test_a_proof_needs_no_further_stage(slotlab):
    assert slotlab.json("check", RIGHT_ORDER)["bounded"]["walks"] == 0


@pytest.mark.parametrize(
    "limit", (("--max-states", "200k"), ("--max-time", "1h"), ("--max-memory", "8G"))
)
def test_stages_run_under_a_limit(slotlab, limit):
    slotlab.output("check", "tests/data/failover/step-4-undoes-a-failover.yaml", *limit)


def test_bound_reached_under_a_limit_does_not_pass(slotlab):
    report = slotlab.json("check", find_ladder(2), "--delays", 1, "--max-states", 3000, status=3)
    assert (report["verdict"], report["bounded"]["completed_delays"]) == ("inconclusive", 0)


# SOURCE: the state count is that of a sequential search: kMaxStacks = 1 in delay_levels.cc.
@pytest.mark.no_sanitize
def test_level_on_several_stacks_is_complete_at_any_thread_count(slotlab):
    args = ["check", "--restart", "C", "--between", "3,4", "--masters", 3, "--no-reduction",
            "--delays", 1, "--json", "--threads"]
    one, three = (mask_json(slotlab.output(*args, threads)) for threads in (1, 3))
    assert one == three
    assert json.loads(one)["states"] > 700_000  # over 100,000 in some order, so two stacks


def test_liveness_without_any_election_is_inconclusive(slotlab, write_file):
    path = write_file(FAILOVER.replace("max-elections: 1", "max-elections: 0"))
    report = slotlab.json("check", path, "--delays", 1, status=3)
    assert is_unchecked(report, "more than 0 elections")


def test_rejects_invalid_bounds(slotlab, write_file):
    slotlab.expect_error("from 0 to 100", "check", RIGHT_ORDER, "--delays", 101)
    slotlab.expect_error(":11:13:", "check", write_file(FAILOVER + "max-delays: 101\n"))
    slotlab.expect_error("omit the delay bound", "check", SMALL_MODEL, "--delays", 1)
