"""Tests faults that hit several nodes at one instant, such as --crash A+B1."""

import re

import pytest

from harness import SEED, find_violation, list_reasons

MIGRATION = "operator: {migrate: 7, from: A, to: B}\n"


@pytest.fixture
def write_fault(write_file):
    def write(fault, masters=3, rest=""):
        cluster = f"cluster: {{masters: {masters}, replicas: 1}}"
        return write_file(f"title: t\n{cluster}\nfaults: [{{{fault}}}]\n{rest}")

    return write


@pytest.mark.parametrize(
    "masters, target, status",
    [(3, "A+B+C1", 1), (3, "A+B1", 0), (3, "[A, B]", 0), (5, "D+E", 0)],
)
def test_cluster_needs_a_majority_of_masters(slotlab, write_fault, masters, target, status):
    path = write_fault(f"crash: {target}, restart: never", masters)
    report = slotlab.json("check", path, "--delays", 0, "--runs", 5, "--seed", SEED, status=status)
    assert report["timed_runs"]["failed"]["runs"] == 5 * status


@pytest.mark.parametrize("target, status", [("E+F+G+H", 1), ("F+G+H", 0)])
def test_reduction_keeps_the_nodes_and_the_majority(slotlab, write_fault, target, status):
    path = write_fault(f"crash: {target}, restart: never", masters=8)
    slotlab.output("check", path, "--delays", 0, "--no-frequency", status=status)


@pytest.mark.parametrize("option", ["--crash", "--restart", "--pause"])
@pytest.mark.long
def test_saved_scenario_and_trace_have_one_fault(slotlab, tmp_path, option):
    out, trace = tmp_path / "out.yaml", tmp_path / "run.trace"
    args = ["--delays", 0, "--no-frequency"]
    slotlab.output("check", option, "A+B1,C1", *args, "--out", out, status=1)
    assert '[A+B1, C1]' in out.read_text()
    slotlab.output("check", out, *args, "--trace", trace, status=1)
    assert re.findall(r"(?m)^ *\d+ +(?:crash|pause) ([\w+]+)", trace.read_text()) == ["A+B1"]
    slotlab.expect(1, "A+B1", "show", trace)


def test_loss_of_a_whole_shard_is_documented(slotlab, write_fault):
    path = write_fault("crash: [G+H1, H+H1], restart: never", masters=8)
    report = slotlab.json("check", path, "--delays", 0, "--no-frequency")
    assert report["answer"] == "DOCUMENTED LOSS"


def test_cause_names_all_nodes(slotlab, write_fault):
    path = write_fault("crash: A+B+C1, restart: never")
    report = slotlab.json("check", path, "--runs", 1, status=1)
    first, *others = list_reasons(report)
    assert first == ("A+B+C1", "crash/permanent") and others
    assert "A+B+C1" in find_violation(report)["chain"][0]["text"]


def test_report_counts_the_faults_that_have_occurred(slotlab, write_fault):
    args = ["check", "--delays", 0, "--runs", 20, "--seed", SEED]
    args.append(write_fault("crash: A+B, max: 3, restart: never"))  # They can crash only once.
    counts = slotlab.json(*args, status=1)["timed_runs"]["fault_counts"]
    assert counts == [{"faults": 1, "runs": 20, "failed": 20}]
    write_fault("crash: [A, B, C1], max: 3, restart: never")
    counts = slotlab.json(*args, status=1)["timed_runs"]["fault_counts"]
    assert sum(each["runs"] for each in counts) == 20
    for each in counts:
        assert each["faults"] == 2 or each["failed"] == {1: 0, 3: each["runs"]}[each["faults"]]


@pytest.mark.parametrize(
    "kind, target, message",
    [
        ("crash", "A+A", "'A' is given twice"),
        ("crash", "A+B,B+A", "'B+A' is given twice"),
        ("crash", "A+", "expected a node on each side of '+'"),
        ("pause", "A+any", "unknown node 'any'"),
        ("failover", "A+B", "'+' applies only to"),
        ("partition", "A+B,C", "'+' applies only to"),
    ],
)
def test_invalid_target(slotlab, write_fault, kind, target, message):
    slotlab.expect_error(f"--{kind}: {message}", "check", f"--{kind}", target)
    path = write_fault(f"{kind}: [{target}]")
    for text in (f"{path}:3:", message):
        slotlab.expect_error(text, "check", path)


def test_step_allows_the_groups_of_the_scenario(slotlab, write_fault):
    path = write_fault("crash: A+B1", rest=MIGRATION)
    assert slotlab.run("step", path, input="crash A+B1\nrestart B1\nrestart A\n").returncode == 0
    result = slotlab.run("step", path, input="crash A+C\n")
    assert result.returncode == 2 and "do not allow 'crash A+C'" in result.stderr


@pytest.mark.long
def test_crash_points_names_the_fault_that_it_ignores(slotlab, write_fault):
    path = write_fault("crash: A+B1", rest=MIGRATION)
    args = [path, "--process", "A", "--delays", 0, "--no-frequency"]
    slotlab.expect(1, "ignores the scenario's crash of A+B1", "crash-points", *args)
