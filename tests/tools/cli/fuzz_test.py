"""Tests random search, scenario generation and goals."""

import json
import os
import pty
import re
import signal
import subprocess
import xml.etree.ElementTree as xml

import pytest

from harness import (
    RIGHT_ORDER,
    ROOT,
    UNREACHABLE_FAULT,
    UNREACHABLE_STEP,
    WRONG_ORDER,
)

# For redis-7.0, seed 2 generates two migrations in which one node is both source and target.
OWNER_ONLY = ("--property", "slot-has-owner")  # otherwise the seed decides which fails first
TWO_MIGRATIONS = ("fuzz", "--dialect", "redis-7.0", "--seed", "2", "--count", "1")


@pytest.mark.no_sanitize
def test_result_is_reproducible_at_any_thread_count(slotlab):
    one = slotlab.json("fuzz", WRONG_ORDER, "--threads", "1", status=1)
    assert one == slotlab.json("fuzz", WRONG_ORDER, "--threads", "3", status=1)
    [finding] = one["findings"]
    again = slotlab.json(*finding["reproduce"].split()[1:], status=1)
    assert (again["status"], again["findings"]) == ("failed", [finding])


@pytest.mark.no_sanitize
def test_reports_faults_that_were_never_injected(slotlab):
    args = ("fuzz", WRONG_ORDER, "--property", "slot-has-owner", "--events", "1", "--runs", "64")
    slotlab.expect(3, "but no run ", *args)


# A generated scenario gets its runs twice: without and with a fault.
@pytest.mark.parametrize(
    "args, runs",
    ((("fuzz", RIGHT_ORDER, "--runs", "30"), 30), ((*TWO_MIGRATIONS, "--runs", "1"), 2)),
)
def test_used_run_budget_passes_without_claiming_a_proof(slotlab, args, runs):
    text = slotlab.expect(0, f"no violation in {runs} runs", *args)
    report = slotlab.json(*args)
    assert (report["status"], report["stopped_by"]) == ("passed", None)
    assert {"sampled", "links"} <= set(report["assumptions"])
    assert "Assumes:" in text and "holds" not in text + str(report)


@pytest.mark.no_sanitize
def test_used_time_budget_passes(slotlab):
    report = slotlab.json("fuzz", RIGHT_ORDER, "--runs", "1G", "--max-time", "2s", "--threads", "1")
    assert (report["status"], report["stopped_by"]) == ("passed", "time")


@pytest.mark.parametrize("file", ([RIGHT_ORDER], []))
def test_zero_runs_are_inconclusive(slotlab, file):
    args = ("fuzz", *file, "--events", "1M", "--max-time", "1ms", "--threads", "1")
    slotlab.expect(3, "INCONCLUSIVE no violation in 0 runs", *args)


def test_interrupt_is_inconclusive(slotlab):
    reader, terminal = pty.openpty()
    command = [slotlab.path, "fuzz", RIGHT_ORDER, "--runs", "1G", "--max-time", "60s"]
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, stderr=terminal) as process:
        os.close(terminal)
        os.read(reader, 1)  # The progress line appears after the first runs.
        process.send_signal(signal.SIGINT)
        report = process.communicate()[0].decode()
    os.close(reader)
    assert process.returncode == 3
    assert re.search(r"INCONCLUSIVE  no violation in [1-9].* \(interrupted\)", report), report


# Covers an idle operator, a liveness property, and faults in a quiescent cluster.
@pytest.mark.parametrize(
    "name, dialect, violated",
    (
        (
            "epochs/source-and-destination-equal",
            "redis-7.0-epoch-collision-resolved",
            "unique-epochs",
        ),
        (
            "rules/update-to-replicas",
            "redis-7.0-update-to-replicas",
            "procedure-done leads to views-agree",
        ),
    ),
)
@pytest.mark.no_sanitize
def test_finds_seeded_bugs(slotlab, name, dialect, violated):
    file = f"scenarios/{name}.yaml"
    args = ("fuzz", file, "--property", violated, "--runs", "256", "--fail-on", "documented")
    slotlab.output(*args, "--dialect", dialect, status=1)
    slotlab.output(*args)  # with the rule enabled


@pytest.mark.no_sanitize
def test_only_permanent_violations_fail_by_default(slotlab, write_file):
    path = write_file(
        """title: t
cluster: {A: {slots: [7, anchor]}, B: {slots: [anchor]}}
operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: violated}
"""
    )
    args = ("fuzz", path, "--runs", 20)
    slotlab.expect(0, "no violation worse than transient in 20 runs", *args)
    tolerated = slotlab.json(*args)["tolerated"]
    assert tolerated == [{"property": "slot-has-owner", "severity": "transient"}]
    [finding] = slotlab.json(*args, "--fail-on", "transient", status=1)["findings"]
    assert finding["severity"] == "transient"


# A deadlock is a liveness violation without a cycle.
@pytest.mark.no_sanitize
def test_finds_deadlock(slotlab):
    report = slotlab.json("fuzz", "scenarios/findings/moves-both-ways.yaml", status=1)
    assert report["findings"][0]["property"] == "procedure-terminates"


@pytest.mark.no_sanitize
def test_known_finding_is_rediscovered(slotlab, tmp_path):
    report = slotlab.json(*TWO_MIGRATIONS, "--out", tmp_path, status=1)
    (finding,) = report["findings"]
    assert finding["property"] == "no-key-loss"
    assert "still claims slot 3300 with a higher config epoch" in finding["cause"]
    assert finding["found_in"] == [{"seed": 2, "operations": "reshard + migration"}]
    assert slotlab.json(*finding["reproduce"].split()[1:], status=1) == report


def test_default_dialect_is_that_of_check(slotlab):
    generated = slotlab.run("fuzz", "--count", 1, "--runs", 1, "--events", 1, "--json").stdout
    checked = slotlab.run("check", "--delays", 0, "--max-states", 1, "--json").stdout
    assert json.loads(generated)["dialect"] == json.loads(checked)["dialect"]


@pytest.mark.parametrize("dialect", ("redis-3.0", "redis-8", "valkey-9"))
@pytest.mark.no_sanitize
def test_generated_counterexamples_replay_from_their_files(slotlab, tmp_path, dialect):
    args = ("fuzz", "--dialect", dialect, "--count", "200", "--runs", "1", "--events", "1")
    report = slotlab.json(*args, "--out", tmp_path, status=1)
    assert report["statistics"]["scenarios"] == 200
    for number in range(1, len(report["findings"]) + 1):
        slotlab.output("show", tmp_path / f"violation-{number}.trace", status=1)


@pytest.mark.no_sanitize
def test_generated_scenarios_are_reproducible_at_any_thread_count(slotlab):
    args = ("fuzz", "--dialect", "redis-7.0", "--count", 12, "--runs", 4, "--events", 100)
    one = slotlab.json(*args, "--threads", 1, status=1)
    assert one == slotlab.json(*args, "--threads", 3, status=1)


def test_invalid_options(slotlab):
    slotlab.expect_error("unknown dialect 'redis-1'", "fuzz", "--dialect", "redis-1")
    slotlab.expect_error("--trace requires FILE", "fuzz", "--trace", "a.trace")
    slotlab.expect_error("--count", "fuzz", RIGHT_ORDER, "--count", "1")
    slotlab.expect_error("--runs", "fuzz", RIGHT_ORDER, "--runs", "0")


@pytest.mark.no_sanitize
def test_counterexample_is_shrunk_and_replays(slotlab, tmp_path):
    trace = tmp_path / "small.trace"
    report = slotlab.json("fuzz", WRONG_ORDER, *OWNER_ONLY, "--trace", trace, status=1)
    [finding] = report["findings"]
    # Without the fault, the violation would be transient.
    assert finding["severity"] == "permanent"
    assert len(finding["trace"]) == 5  # steps 1, 2, 3 and 5, and the crash
    slotlab.output("show", trace, status=1)
    slotlab.expect_error("is a trace, expected a scenario", "fuzz", trace)


@pytest.mark.parametrize(
    "args, status, element",
    [
        ((WRONG_ORDER, "--runs", 200), 1, "failure"),
        ((RIGHT_ORDER, "--runs", 2), 0, "system-out"),
        ((None, "--runs", 2), 3, "error"),
    ],
)
def test_json_and_junit_agree_with_exit_status(slotlab, write_file, args, status, element):
    path = args[0] or write_file(UNREACHABLE_STEP)
    junit = write_file("", "junit.xml")
    report = slotlab.json("fuzz", path, *args[1:], "--junit", junit, status=status)
    assert list(report)[:5] == ["format", "status", "findings", "unchecked", "assumptions"]
    assert report["status"] == {0: "passed", 1: "failed", 3: "inconclusive"}[status]
    assert [each.tag for each in xml.parse(junit).find(".//testcase")] == [element]


def test_uncompleted_step_is_inconclusive(slotlab, write_file):
    path = write_file(UNREACHABLE_STEP)
    slotlab.expect(3, "but no run completes step 1", "fuzz", path, "--runs", 20)


def test_uninjected_fault_is_inconclusive(slotlab, write_file):
    # The fault needs two steps first, and none is injected after the random events.
    text = UNREACHABLE_FAULT.replace("MIGRATING", "IMPORTING")
    path = write_file(text.replace("operator:", "operator:\n  fair: true"))
    report = slotlab.json("fuzz", path, "--events", 1, "--runs", 30, status=3)
    assert report["unchecked"][0].startswith("no run injects the fault")
    assert slotlab.json("fuzz", path, "--runs", 30)["unchecked"] == []


@pytest.mark.parametrize("args", (("fuzz", "--runs", 20), ("check", "--goal", "not linearizable")))
@pytest.mark.parametrize("pairs, status", ((1, 0), (8, 3)))
def test_history_above_capacity_is_inconclusive(slotlab, write_file, args, pairs, status):
    path = write_file(
        "title: t\ncluster: {A: {slots: [3300]}}\n"
        "clients: {sessions: {c: {program: [[" + "SET b 1, DEL b, " * pairs + "GET b]]}}}\n"
        "check: {always: [linearizable]}\nexpect: {linearizable: holds}\n"
    )
    status = status or int("--goal" in args)  # the goal is unreachable
    assert ("too ambiguous" in slotlab.output(*args, path, status=status)) == (status == 3)


@pytest.mark.no_sanitize
def test_out_does_not_overwrite_files(slotlab, tmp_path):
    existing = [tmp_path / "violation-1.yaml", tmp_path / "violation-2.trace"]
    for path in existing:
        path.write_text(UNREACHABLE_STEP)
    slotlab.expect(1, "violation-3.trace", *TWO_MIGRATIONS, "--out", tmp_path)
    assert [path.read_text() for path in existing] == [UNREACHABLE_STEP] * 2
    slotlab.output("show", tmp_path / "violation-3.trace", status=1)


def test_counterexample_has_the_report_of_check(slotlab):
    fuzzed = slotlab.output("fuzz", WRONG_ORDER, *OWNER_ONLY, status=1)
    checked = slotlab.output("check", WRONG_ORDER)
    assert "step 5 (SETSLOT NODE on A) runs before step 4" in " ".join(fuzzed.split())
    # The third line names the fault, and either of the scenario's two will do.
    assert fuzzed.splitlines()[:2] == checked.splitlines()[:2]
