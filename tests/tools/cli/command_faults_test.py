"""The faults that send a command to a node: a manual failover, and a lack of memory.

tests/live/field_test.py confirms their failures on servers.
"""

import pytest

from harness import ROOT, find_told, list_reasons

pytestmark = pytest.mark.check_options("--no-frequency")

IGNORES_ERRORS = (
    (ROOT / "tests/data/field/migrate-errors-ignored.yaml").read_text().replace("0-4095", "7")
)
STOPS = IGNORES_ERRORS.replace(", on-error: continue, on-no-reply: skip", "")


def count_damaged_runs(report):
    return report["timed_runs"]["failed"]["runs"]


@pytest.mark.long
def test_failover_is_searched_timed_and_saved(timed, slotlab, tmp_path):
    args = ("--failover", "B", "--between", "2,3", "--keys", 100, "--runs", 10)
    report = timed.json("check", *args, "--out", tmp_path / "a.yaml", status=1)
    assert count_damaged_runs(report) > 0
    story = find_told(slotlab.json("check", tmp_path / "a.yaml", status=1))["example"]["story"]
    assert any("B1 gets CLUSTER FAILOVER" in line["text"] for line in story)


def test_failover_of_another_shard_is_harmless(timed):
    timed.output("check", "--failover", "C", "--between", "1,2", "--delays", 0, "--runs", 3)


def test_failover_follows_the_roles_that_the_procedure_has_changed(slotlab, write_file):
    promotion = """steps:
    - {step: f, to: B1, send: CLUSTER FAILOVER}
    - {step: w, to: A, send: CLUSTER NODES, until: master B1, retries: unlimited}"""
    path = write_file(STOPS.replace(" B", " B1").replace("steps:", promotion))
    args = ("--failover", "B1", "--between", "2,4", "--delays", 0)
    assert ("B", "fault") in list_reasons(slotlab.json("check", path, *args, status=1))


def test_failover_needs_a_replica(slotlab):
    slotlab.expect_error("replica", "check", "--failover", "A", "--replicas", 0)


@pytest.mark.long
@pytest.mark.no_sanitize
def test_failover_is_a_row_of_crash_points(slotlab):
    cells = slotlab.json("crash-points", "--process", "B", "--delays", 0, status=1)["cells"]
    assert "fails over" in {cell["failure"] for cell in cells}


def test_ignored_refusal_is_searched_but_not_timed(timed, write_file):
    report = timed.json("check", write_file(IGNORES_ERRORS), "--delays", 0, "--runs", 10, status=1)
    assert report["needs_refusal"] and count_damaged_runs(report) == 0


@pytest.mark.parametrize("length", (3, 39, 100))
def test_refusal_is_searched_if_its_text_is_ignored(slotlab, write_file, length):
    reply = (  # of Redis 8.8.0
        "ERR Target instance replied with error: "
        "OOM command not allowed when used memory > 'maxmemory'."
    )
    policy = f'true, ignore-errors: ["{reply[:length]}"]'
    path = write_file(IGNORES_ERRORS.replace("true, on-error: continue", policy))
    assert slotlab.json("check", path, "--delays", 0, status=1)["needs_refusal"]


def test_listed_refusal_is_timed(timed, write_file):
    path = write_file(IGNORES_ERRORS + "faults: [{out-of-memory: B, before-step: 2}]\n")
    assert count_damaged_runs(timed.json("check", path, "--runs", 10, status=1)) == 10


def test_procedure_that_stops_survives_a_refusal(slotlab, write_file):
    slotlab.output("check", write_file(STOPS + "faults: [{out-of-memory: B}]\n"), "--delays", 0)
