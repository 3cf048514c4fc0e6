"""Tests `slotlab show`."""

import json
import re

import pytest

from harness import EQUAL_EPOCHS, RIGHT_ORDER, UNREACHABLE_FAULT, WRONG_ORDER, save_counterexample


def test_seed_determines_timed_run(slotlab, tmp_path):
    texts, traces = [], []
    for seed in (7, 7, 8):
        trace = tmp_path / "timed.trace"
        texts.append(slotlab.run("show", RIGHT_ORDER, "--seed", seed, "--trace", trace).stdout)
        traces.append(trace.read_bytes())
    assert texts[0] == texts[1]
    assert traces[0] == traces[1]
    assert traces[0] != traces[2]


def test_counterexample_replays(slotlab, tmp_path):
    trace = tmp_path / "wrong order.trace"
    result = slotlab.run("check", WRONG_ORDER, "--trace", trace)
    assert f"slotlab show '{trace}'" in result.stdout
    replay = slotlab.run("show", trace)
    assert replay.returncode == 1, replay.stderr
    assert re.search(r"owned +VIOLATED after event \d", replay.stdout)


def test_timed_run_replays_to_the_same_events(slotlab, tmp_path):
    trace = tmp_path / "timed.trace"
    first = json.loads(
        slotlab.run("show", WRONG_ORDER, "--seed", 3, "--trace", trace, "--json").stdout
    )
    replay = json.loads(slotlab.run("show", trace, "--json").stdout)
    assert first["events"] == replay["events"]
    assert first["fingerprint"] == replay["fingerprint"]


def test_textbook_run_replays(slotlab, tmp_path):
    trace = tmp_path / "core.trace"
    slotlab.run("check", "textbook:migrate-core/3-wrong-0-0", "--trace", trace)
    replay = slotlab.run("show", trace)
    assert replay.returncode == 1, replay.stderr


def test_corrupt_trace_is_rejected(slotlab, tmp_path):
    trace = tmp_path / "run.trace"
    slotlab.run("check", WRONG_ORDER, "--trace", trace)
    text = trace.read_text(encoding="utf-8")
    for damaged in (text.replace("SETSLOT 7", "SETSLOT 8", 1), text[:-20], "", "junk\n"):
        trace.write_text(damaged, encoding="utf-8")
        result = slotlab.run("show", trace)
        assert result.returncode == 2, result.stdout
        assert "run.trace" in result.stderr


@pytest.mark.no_sanitize
def test_truncated_search_falls_back_to_a_timed_run(slotlab):
    report = slotlab.json("show", WRONG_ORDER, "--max-states", "1", status=1)
    assert "the search was ended by states; a run in virtual time" in report["origin"]
    assert "which 'owned' is violated" in slotlab.json("show", WRONG_ORDER, status=1)["origin"]


@pytest.mark.no_sanitize
def test_dot_export(slotlab, tmp_path):
    for args in ((save_counterexample(slotlab, tmp_path),), (WRONG_ORDER,), (EQUAL_EPOCHS,)):
        dot = slotlab.output("show", *args, "--as", "dot")
        assert dot.startswith("digraph slotlab {")
        assert dot.endswith("}\n")
    slotlab.output("show", WRONG_ORDER, "--as", "dot", "--max-states", "10", status=3)


@pytest.mark.no_sanitize
def test_itf_and_mermaid_export(slotlab, tmp_path):
    trace = save_counterexample(slotlab, tmp_path)
    itf = tmp_path / "run.itf.json"
    slotlab.output("show", trace, "--as", "itf", "-o", itf)
    again = slotlab.output("show", trace, "--as", "itf")
    assert again == itf.read_text()
    assert json.loads(again)["states"]
    diagram = slotlab.output("show", trace, "--as", "mermaid")
    assert "sequenceDiagram" in diagram


def test_truncated_search_is_inconclusive(slotlab):
    slotlab.expect(3, "inconclusive", "show", RIGHT_ORDER, "--max-states", 10)
    slotlab.expect(3, "inconclusive", "show", RIGHT_ORDER, "--max-states", 10, "--as", "page")
    slotlab.expect(3, "inconclusive", "show", "atomic/one-command", "--max-states", 300)


def test_reports_only_the_requested_property(slotlab):
    slotlab.expect(
        1,
        "'agreed' is not violated",
        "show",
        "scenarios/order/steps-4-and-5-swapped-but-finished.yaml",
        "--property",
        "agreed",
    )


def test_show_liveness_violations(slotlab, tmp_path, write_file):
    text = UNREACHABLE_FAULT.split("faults:")[0] + (
        "check: {leads to: [{owned: procedure-done}]}\n"
        "expect: {owned leads to procedure-done: violated}\n"
    )
    scenario, trace = write_file(text), tmp_path / "run.trace"
    slotlab.expect(1, "is violated", "show", scenario)
    slotlab.run("check", scenario, "--trace", trace)
    slotlab.expect(1, "counterexample", "show", trace)
