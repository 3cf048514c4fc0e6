"""Tests `slotlab fuzz` on the model."""

import itertools
import json
import re
import signal
import subprocess
import xml.etree.ElementTree as xml

import pytest

from harness import HANG_SECONDS, UNREACHABLE_STEP, wait_for_sigint_handler

pytestmark = pytest.mark.check_options("--no-frequency")

# For redis-7.0, seed 2 generates two migrations in which one node is both source and target.
TWO_MIGRATIONS = ("fuzz", "--dialect", "redis-7.0", "--seed", "2", "--count", "1")


def test_used_run_budget_passes_without_claiming_a_proof(slotlab):
    args = (*TWO_MIGRATIONS, "--runs", "1")  # once without and once with a fault
    text = slotlab.expect(0, "no failure in 2 random runs", *args)
    report = slotlab.json(*args)
    assert (report["status"], report["stopped_by"]) == ("passed", None)
    assert {"sampled", "links"} <= set(report["assumptions"])
    assert "assumptions" in text and "holds" not in text + str(report)


# `handover` survives this scenario, so that only a limit or an interrupt ends its runs.
ENDLESS = ("fuzz", "--dialect", "handover", "--count", "1", "--runs", "1G", "--threads", "1")


@pytest.mark.no_sanitize
def test_time_limit_that_cuts_the_requested_runs_short_is_inconclusive(slotlab):
    for exponent in itertools.count():
        report = slotlab.json(*ENDLESS, "--max-time", f"{4**exponent}ms", status=3)
        assert report["stopped_by"] == "time"
        if report["statistics"]["runs"] > 0:
            break


@pytest.mark.no_sanitize
def test_expected_failure_does_not_pass_without_the_requested_runs(timed, write_file):
    path = write_file("""title: t
cluster: {masters: 2, keys: {7: 1}}
operator: {steps: [{step: 1, to: A, send: FLUSHALL}]}
expect: data loss
""")
    args = ("check", path, "--delays", 0, "--threads", 1, "--runs")
    timed.output(*args, 2)
    for exponent in itertools.count(3):
        if timed.json(*args, "1M", "--max-time", f"{4**exponent}ms", status=3)["answer"] == "FAIL":
            break


@pytest.mark.no_sanitize
@pytest.mark.parametrize("seed, status", [(15, 1), (21, 3)], ids=["failure", "unmodelled"])
def test_a_time_limit_never_clears_what_fewer_runs_have_shown(slotlab, tmp_path, seed, status):
    """The walks are the same with and without a limit, which only ends them sooner."""
    args = ("fuzz", "--seed", seed, "--threads", 1)
    default_runs, enough_runs = 64, 36  # without the fault, and then again with it
    slotlab.json(*args, "--count", 1, "--runs", enough_runs, status=status)
    for limit in (round(8 * 1.1**exponent) for exponent in range(36)):
        result = slotlab.run(*args, "--json", "--max-time", f"{limit}ms", "--out", tmp_path)
        counts = json.loads(result.stdout)["statistics"]
        assert result.returncode in (0, 1, 3)
        if result.returncode == 0:
            assert counts["scenarios"] == 1 and 0 < counts["runs"] < default_runs + enough_runs


@pytest.mark.no_sanitize
@pytest.mark.parametrize("seed, dialect", [(32, "valkey-9"), (3, "redis-8")])
def test_a_loss_is_reported_and_saved_beside_milder_failures(slotlab, seed, dialect):
    args = ("--seed", seed, "--count", 1, "--runs", 256, "--dialect", dialect)
    report = slotlab.json("fuzz", *args, status=1)
    assert report["findings"][0]["property"] == "no-key-loss"
    assert "no-key-loss" in report["findings"][0]["scenario"]


def interrupt_endless_runs(slotlab, *args):
    command = [slotlab.path, *ENDLESS, "--max-time", f"{HANG_SECONDS}s", *args]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        wait_for_sigint_handler(process)
        process.send_signal(signal.SIGINT)
        report = process.communicate()[0]
    assert process.returncode == 3
    return report


def test_interrupt_is_inconclusive(slotlab, tmp_path):
    text = interrupt_endless_runs(slotlab)
    assert re.match(r"INCONCLUSIVE  No failure in .*\s+\(interrupted\)", text), text
    junit = tmp_path / "junit.xml"
    report = json.loads(interrupt_endless_runs(slotlab, "--json", "--junit", junit))
    assert (report["status"], report["stopped_by"]) == ("inconclusive", "interrupt")
    assert [each.tag for each in xml.parse(junit).find(".//testcase")] == ["error"]


@pytest.mark.no_sanitize
def test_known_finding_is_rediscovered(slotlab, tmp_path):
    report = slotlab.json(*TWO_MIGRATIONS, "--out", tmp_path, status=1)
    (finding,) = report["findings"]
    assert finding["property"] == "no-key-loss"
    assert re.search("gives up slot 3300, because .* with a greater config epoch", finding["cause"])
    assert (finding["seed"], finding["runs"]) == (2, 1)
    assert finding["reproduce"] == f"slotlab check {tmp_path}/violation-1.yaml"
    (again,) = slotlab.json(*finding["reproduce"].split()[1:], status=1)["findings"]
    assert (again["property"], again["severity"]) == ("no-key-loss", "permanent")


@pytest.mark.no_sanitize
def test_each_saved_scenario_fails_again(slotlab, tmp_path):
    report = slotlab.json("fuzz", "--count", 4, "--out", tmp_path, status=1)
    for finding in report["findings"]:
        assert finding["cause"]
        again = slotlab.json(*finding["reproduce"].split()[1:], status=1)["findings"]
        assert [each["property"] for each in again] == [finding["property"]]


def test_default_dialect_is_that_of_check(slotlab):
    generated = slotlab.run("fuzz", "--count", 1, "--runs", 1, "--events", 1, "--json").stdout
    checked = slotlab.run("check", "--delays", 0, "--max-states", 1, "--json").stdout
    assert json.loads(generated)["dialect"] == json.loads(checked)["dialect"]


@pytest.mark.parametrize("dialect", ("redis-3.0", "redis-8", "valkey-9"))
@pytest.mark.no_sanitize
@pytest.mark.long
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
    slotlab.expect_error("--runs", "fuzz", "--runs", "0")


@pytest.mark.parametrize(
    "args, status, element",
    [((), 1, "failure"), (("--runs", 1), 0, "system-out")],
)
@pytest.mark.no_sanitize
def test_json_and_junit_agree_with_exit_status(slotlab, tmp_path, args, status, element):
    junit = tmp_path / "junit.xml"
    report = slotlab.json(*TWO_MIGRATIONS, *args, "--junit", junit, status=status)
    assert list(report)[:5] == ["format", "status", "findings", "unchecked", "assumptions"]
    assert report["status"] == {0: "passed", 1: "failed"}[status]
    assert [each.tag for each in xml.parse(junit).find(".//testcase")] == [element]


@pytest.mark.parametrize("args", (("check",), ("check", "--goal", "not linearizable")))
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
    slotlab.expect(1, "violation-3.yaml", *TWO_MIGRATIONS, "--out", tmp_path)
    assert [path.read_text() for path in existing] == [UNREACHABLE_STEP] * 2
    slotlab.output("show", tmp_path / "violation-3.trace", status=1)
