"""Tests `slotlab check`."""

import json
import os
import pty
import select
import shutil
import signal
import stat
import subprocess
import xml.etree.ElementTree as xml

import pytest

from harness import (
    HANG_SECONDS,
    LARGE_MODEL,
    RIGHT_ORDER,
    ROOT,
    SMALL_MODEL,
    WRONG_ORDER,
    assert_rejected,
    mask_json,
    read_rss,
    run_on_terminal,
    wait_for_sigint_handler,
    wait_until,
)

pytestmark = pytest.mark.check_options("--no-frequency")

CHECK_KEYS = [
    "format",
    "status",
    "findings",
    "unchecked",
    "assumptions",
    "target",
    "title",
    "dialect",
    "answer",
    "headline",
    "question",
    "endings",
    "told",
    "outcome",
    "extent",
    "as_expected",
    "unsearched",
    "searched",
    "client_error",
    "contradiction",
    "recovery",
    "afterwards",
    "plan",
    "jobs",
    "verdict",
    "procedure_stop",
    "properties",
    "tolerated",
    "bounded",
    "states",
    "transitions",
    "states_generated",
    "depth",
    "levels",
    "rounds",
    "complete",
    "stopped_by",
    "frontier_size",
    "states_left_estimate",
    "bounds_hit",
    "bounds",
    "masters",
    "needs_refusal",
    "pruned_nodes",
    "settings",
    "statistics",
    "collision_probability",
    "trace",
    "seconds",
    "cpu_seconds",
    "peak_memory_bytes",
    "visited_bytes",
    "states_bytes",
    "tables_bytes",
    "sent_bytes",
]
PROPERTY_KEYS = [
    "name",
    "modality",
    "verdict",
    "expected",
    "expected_severity",
    "states",
    "found_by",
    "depth",
    "explanation",
    "severity",
    "severity_search",
    "outcome",
    "cause",
    "headline",
    "extent",
    "chain",
    "mechanism",
    "finding",
    "needs",
    "min_delays",
    "order",
    "trace",
    "cycle_start",
]


def write_inverted(tmp_path, name):
    """Writes a copy of a scenario with all expectations inverted."""
    text = (ROOT / name).read_text(encoding="utf-8")
    head, expect = text.split("\nexpect:", 1)
    swapped = expect.replace("violated", "\0").replace("holds", "violated")
    swapped = swapped.replace("\0", "holds")
    assert swapped != expect
    path = tmp_path / "inverted.yaml"
    path.write_text(head + "\nexpect:" + swapped, encoding="utf-8")
    return path


def test_unexpected_verdict_exits_1(slotlab, tmp_path):
    assert slotlab.run("check", write_inverted(tmp_path, WRONG_ORDER)).returncode == 1
    assert slotlab.run("check", write_inverted(tmp_path, RIGHT_ORDER)).returncode == 1


def test_textbook_model_that_holds_exits_0(slotlab):
    assert slotlab.json("check", SMALL_MODEL)["answer"] == "PASS"


@pytest.mark.parametrize("flags", (("--max-states", "50"), ("--max-depth", "3")))
def test_truncated_search_is_inconclusive(slotlab, flags):
    result = slotlab.run("check", SMALL_MODEL, *flags, "--json")
    assert result.returncode == 3
    report = json.loads(result.stdout)
    assert report["verdict"] == "inconclusive"
    assert not report["complete"]
    assert len(report["bounds_hit"]) == 1


def test_scenario_suite(slotlab, tmp_path):
    directory = tmp_path / "suite"
    directory.mkdir()
    shutil.copy(ROOT / RIGHT_ORDER, directory)
    shutil.copy(ROOT / WRONG_ORDER, directory)
    result = slotlab.run("check", directory)
    assert result.returncode == 0, result.stdout
    assert "0 failed" in result.stdout
    shutil.copy(write_inverted(tmp_path, WRONG_ORDER), directory)
    result = slotlab.run("check", directory)
    assert result.returncode == 1
    assert "FAIL" in result.stdout
    assert "A gives slot 7 to B on SETSLOT NODE" in result.stdout  # the run is told
    (directory / "broken.yaml").write_text("title: [\n", encoding="utf-8")
    result = slotlab.run("check", directory, "--json")
    assert result.returncode == 2
    totals = json.loads(result.stdout)["totals"]
    assert totals["bad_input"] == 1
    assert totals["failed"] >= 1


def test_json_keys_are_documented(slotlab):
    for target in (SMALL_MODEL, WRONG_ORDER):
        report = json.loads(slotlab.run("check", target, "--json").stdout)
        assert list(report) == CHECK_KEYS and report["format"] == "slotlab-check/7"
        for item in report["properties"]:
            assert list(item) == PROPERTY_KEYS
    document = (ROOT / "docs/reference/formats.md").read_text(encoding="utf-8")
    for key in CHECK_KEYS + PROPERTY_KEYS:
        assert f"`{key}`" in document


def test_small_clusters_converge(slotlab):
    assert slotlab.json("check", "tests/data/convergence")["totals"]["passed"] == 7


def test_textbook_counts(slotlab):
    report = json.loads(slotlab.run("check", SMALL_MODEL, "--json").stdout)
    assert report["states"] == 2**3 + 4**3 + 6**3
    assert report["states_generated"] == 2 + (3 + 1) * 4**3 + 3 * 2**3 + 4 * 3 * 6**3 // 3
    assert report["verdict"] == "holds"
    assert report["as_expected"] is None
    assert report["trace"] is None


def test_json_includes_counterexample(slotlab):
    report = json.loads(slotlab.run("check", WRONG_ORDER, "--json").stdout)
    assert report["verdict"] == "violated"
    assert report["as_expected"] is True
    invariant = next(p for p in report["properties"] if p["name"] == "slot-has-owner")
    assert invariant["verdict"] == "violated"
    assert len(invariant["trace"]) == invariant["depth"] + 1  # the fault that makes it permanent
    assert "CLUSTER SETSLOT" in report["trace"][-2]


def test_property_option_selects_the_trace(slotlab, tmp_path):
    for name, heading in [
        ("crashed", "witness for crashed"),
        ("views-agree", "counterexample for views-agree"),
    ]:
        path = tmp_path / f"{name}.trace"
        result = slotlab.run("check", WRONG_ORDER, "--property", name, "--trace", path, "--verbose")
        assert result.returncode == 0, result.stderr
        assert heading in result.stdout
        assert f"slotlab show {path} --open" in " ".join(result.stdout.split())
        event = "B crashes" if name == "crashed" else "persists forever"
        assert event in slotlab.run("show", path).stdout
    # Witnesses are not printed by default, and a property that holds has no trace.
    assert "witness" not in slotlab.run("check", WRONG_ORDER, "--verbose").stdout
    result = slotlab.run(
        "check", RIGHT_ORDER, "--property", "slot-has-owner", "--trace", tmp_path / "none.trace"
    )
    assert not (tmp_path / "none.trace").exists(), result.stdout
    slotlab.expect_error("mean 'views-agree'", "check", WRONG_ORDER, "--property", "views-agre")


@pytest.mark.parametrize("target", (SMALL_MODEL, WRONG_ORDER, "textbook:migrate-core/3-wrong-1-1"))
def test_output_is_independent_of_process_and_thread_count(slotlab, tmp_path, target):
    outputs, traces = set(), set()
    for threads in (1, 1, 2, 3):
        trace = tmp_path / "run.trace"
        result = slotlab.run("check", target, "--json", "--threads", threads, "--trace", trace)
        outputs.add(mask_json(result.stdout))
        traces.add(trace.read_bytes() if trace.exists() else b"")
    assert len(outputs) == 1, target
    assert len(traces) == 1, target


def test_unwritable_trace_is_rejected_before_the_search(slotlab, tmp_path):
    for path in (tmp_path / "no" / "such" / "run.trace", tmp_path, ""):
        assert_rejected(slotlab.run("check", LARGE_MODEL, "--trace", path), "--trace")
    assert list(tmp_path.iterdir()) == []


def test_trace_is_written_atomically(slotlab, tmp_path):
    trace = tmp_path / "run.trace"
    slotlab.run("check", WRONG_ORDER, "--trace", trace)
    assert [p.name for p in tmp_path.iterdir()] == ["run.trace"]
    result = slotlab.run("check", RIGHT_ORDER, "--trace", tmp_path / "none.trace")
    assert result.returncode == 0
    assert "no counterexample" in result.stderr
    assert [p.name for p in tmp_path.iterdir()] == ["run.trace"]


def test_trace_does_not_replace_special_files(slotlab, tmp_path):
    special = tmp_path / "socket"
    os.mknod(special, stat.S_IFSOCK)
    assert_rejected(slotlab.run("check", WRONG_ORDER, "--trace", special), "not a regular file")
    assert special.is_socket()
    link = tmp_path / "link"
    link.symlink_to("target")
    assert_rejected(slotlab.run("check", WRONG_ORDER, "--trace", link), "symbolic link")
    assert link.is_symlink()
    assert not (tmp_path / "target").exists()


def start_search(slotlab, **options):
    """Returns the process once it has stored some states."""
    process = subprocess.Popen(
        [slotlab.path, "check", LARGE_MODEL, "--json"],
        cwd=ROOT,
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        **options,
    )
    wait_for_sigint_handler(process)
    initial = read_rss(process)
    wait_until(lambda: read_rss(process) > initial + 30_000)
    return process


def test_first_sigint_reports_partial_results(slotlab):
    process = start_search(slotlab)
    process.send_signal(signal.SIGINT)
    out, err = process.communicate(timeout=HANG_SECONDS)
    assert process.returncode == 3, err
    report = json.loads(out)
    assert report["verdict"] == "inconclusive"
    assert report["stopped_by"] == "interrupt"
    assert report["states"] > 0
    assert err == ""  # no progress output without a terminal


def test_second_sigint_terminates(slotlab):
    # Either the second signal kills the process, or the first has already ended the search.
    process = start_search(slotlab)
    process.send_signal(signal.SIGINT)
    process.send_signal(signal.SIGINT)
    process.communicate(timeout=HANG_SECONDS)
    assert process.returncode in (-signal.SIGINT, 3)


def test_progress_shows_on_a_terminal(slotlab):
    master, slave = pty.openpty()
    process = subprocess.Popen(
        [slotlab.path, "check", LARGE_MODEL], cwd=ROOT, stderr=slave, stdout=subprocess.DEVNULL
    )
    os.close(slave)
    output = b""
    while b"states" not in output and select.select([master], [], [], HANG_SECONDS)[0]:
        output += os.read(master, 4096)
    process.send_signal(signal.SIGINT)
    process.wait(timeout=HANG_SECONDS)
    os.close(master)
    for token in (b"states", b"/s", b"depth", b"frontier"):
        assert token in output


def test_junit_report_is_utf8(slotlab, tmp_path, write_file):
    report, bad = tmp_path / "report.xml", write_file("x", "\udcff.yaml")
    slotlab.run("check", RIGHT_ORDER, bad, "--junit", report, errors="replace")
    assert xml.parse(report).getroot()[0].get("errors") == "1"


def test_junit_report_has_no_color_codes(slotlab, tmp_path):
    report = tmp_path / "report.xml"
    run_on_terminal(slotlab, "check", write_inverted(tmp_path, WRONG_ORDER), "--junit", report)
    assert "FAIL  slot-has-owner is violated" in report.read_text()
    assert "\x1b" not in report.read_text()


@pytest.mark.no_sanitize
def test_long_pipelines_and_transactions(slotlab, tmp_path):
    path = tmp_path / "long.yaml"
    writes = ", ".join(f"SET k {i}" for i in range(200))
    for item in (f"[{writes}]", f"{{transaction: [{writes}]}}"):
        path.write_text(
            "title: Long\ndialect: redis-7.0\n"
            "cluster:\n  A: {slots: [anchor]}\n"
            f"clients:\n  sessions:\n    c: {{program: [{item}, GET k]}}\n"
            "check: {always: [linearizable]}\nexpect: {linearizable: holds}\n"
        )
        slotlab.output("check", path, "--quiet")


@pytest.mark.no_sanitize
def test_junit_and_sarif_reports(slotlab, tmp_path):
    junit, sarif = tmp_path / "junit.xml", tmp_path / "report.sarif"
    bad = tmp_path / "bad.yaml"
    bad.write_text("title: <&>\ndescription: 7\nbogus: 1\n")
    result = slotlab.run("check", RIGHT_ORDER, bad, "--junit", junit, "--sarif", sarif)
    assert result.returncode == 2
    suite = xml.parse(junit).getroot()[0]
    assert (suite.get("tests"), suite.get("errors")) == ("2", "1")
    results = json.loads(sarif.read_text())["runs"][0]["results"]
    assert [item["ruleId"] for item in results] == ["bad-input"]


@pytest.mark.no_sanitize
def test_failure_reports_cause_and_source_line(slotlab, tmp_path):
    path, sarif = tmp_path / "failing.yaml", tmp_path / "report.sarif"
    text = (ROOT / WRONG_ORDER).read_text().replace("owner: violated", "owner: holds")
    path.write_text(text)
    result = slotlab.run("check", path, "--sarif", sarif)
    assert result.returncode == 1
    assert "Step 5: A gives slot 7 to B" in result.stdout
    result = json.loads(sarif.read_text())["runs"][0]["results"][0]
    assert "permanent: Slot 7 has no owner. In step 5" in result["message"]["text"]
    line = result["locations"][0]["physicalLocation"]["region"]["startLine"]
    assert "step: 5" in text.splitlines()[line - 1]


def test_failure_summary_names_the_unexpected_verdict(slotlab, tmp_path, write_file):
    text = (ROOT / WRONG_ORDER).read_text().replace("crashed: reached", "crashed: unreachable")
    slotlab.output("check", write_file(text), "--junit", tmp_path / "junit.xml", status=1)
    failure = xml.parse(tmp_path / "junit.xml").find(".//failure")
    assert failure.get("message") == "crashed is reached; expected: unreachable"


def test_time_limit_below_one_second_is_reported(slotlab):
    report = slotlab.json("check", LARGE_MODEL, "--max-time", "200ms", status=3)
    assert report["bounds_hit"] == ["0.2 s"]


@pytest.mark.long
@pytest.mark.no_sanitize
def test_memory_limit(slotlab):
    model = "textbook:migrate-core/3-right-1-1-all-equal-safety"
    report = slotlab.json("check", model, "--max-memory", "60M", status=1)
    assert report["stopped_by"] == "memory"
    assert report["verdict"] == "violated"  # found before the limit was reached
    assert report["peak_memory_bytes"] <= 60 << 20


@pytest.mark.parametrize("flag", ("--junit", "--sarif"))
def test_report_does_not_overwrite_a_scenario_in_a_directory(slotlab, tmp_path, flag):
    path = tmp_path / "input.yaml"
    shutil.copy(ROOT / RIGHT_ORDER, path)
    slotlab.expect_error("is also an input", "check", tmp_path, flag, path)
    assert path.read_text() == (ROOT / RIGHT_ORDER).read_text()
