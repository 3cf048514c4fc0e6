"""Tests `slotlab show`."""

import json
import re

import pytest

from harness import (
    RIGHT_ORDER,
    ROOT,
    UNREACHABLE_FAULT,
    WRONG_ORDER,
    compare_show_with_check,
    save_counterexample,
)

pytestmark = pytest.mark.check_options("--no-frequency")


def test_scenario_format_rejects_a_dialect(slotlab):
    args = ("show", RIGHT_ORDER, "--format", "scenario", "--dialect", "valkey-9")
    slotlab.expect_error("omit --dialect", *args)


def test_scenario_format_rejects_a_trace(slotlab, tmp_path):
    args = ("show", RIGHT_ORDER, "--format", "scenario", "--trace", tmp_path / "run.trace")
    slotlab.expect_error("--trace", *args)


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
    assert re.search(r"slot-has-owner +VIOLATED after event \d", replay.stdout)


@pytest.mark.long
def test_permanent_violation_is_that_of_check(slotlab, tmp_path):
    """B's other slots lack an owner only until B1 is promoted."""
    trace, fault = tmp_path / "run.trace", ("--crash", "B", "--between", "4,5")
    slotlab.expect(1, "slot 7 has no owner", "check", *fault, "--trace", trace)
    text = " ".join(slotlab.output("show", trace, status=1).split())
    assert "slot 7 has no owner (permanent)" in text


def test_timed_run_replays_to_the_same_events(slotlab, tmp_path):
    trace = tmp_path / "timed.trace"
    first = json.loads(
        slotlab.run("show", WRONG_ORDER, "--seed", 3, "--trace", trace, "--json").stdout
    )
    replay = json.loads(slotlab.run("show", trace, "--json").stdout)
    assert first["events"] and first == replay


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


@pytest.mark.parametrize(
    "args",
    [
        [WRONG_ORDER],
        [WRONG_ORDER, "--property", "views-agree"],
        [WRONG_ORDER, "--property", "crashed"],
        ["demo/wrong-order"],
        pytest.param(["order/steps-4-and-5-swapped-but-finished"], marks=pytest.mark.long),
        ["redirections/moved-ask-tryagain"],
    ],
    ids=" ".join,
)
def test_shows_the_run_that_check_reports(slotlab, tmp_path, args):
    assert compare_show_with_check(slotlab, tmp_path, *args)


@pytest.mark.no_sanitize
def test_mermaid_export(slotlab):
    diagram = slotlab.output("show", WRONG_ORDER, "--format", "mermaid")
    assert "sequenceDiagram\n  participant p0 as A\n  participant p1 as B\n" in diagram
    assert "  p3->>p0: 4. CLUSTER SETSLOT 7 NODE B\n  Note right of p0: owner of 7: B\n" in diagram
    assert "  Note over p1: 5. B crashes permanently\n" in diagram


def test_inconclusive_check_falls_back_to_the_run_without_faults(slotlab, write_file):
    path = write_file(UNREACHABLE_FAULT)
    report = slotlab.json("show", path, status=3)
    assert report["verdict"] == "inconclusive"
    assert re.match("INCONCLUSIVE: no run reaches .* the run without faults", report["origin"])
    slotlab.expect(3, "inconclusive", "show", path, "--format", "html")


def test_reports_only_the_requested_property(slotlab):
    slotlab.expect(
        1,
        "'views-agree' is not violated",
        "show",
        "tests/data/convergence/repair-after-restart.yaml",
        "--property",
        "views-agree",
    )


def test_show_liveness_violations(slotlab, tmp_path, write_file):
    text = UNREACHABLE_FAULT.split("faults:")[0] + (
        "check: {leads-to: [{slot-has-owner: procedure-done}]}\n"
        "expect: {slot-has-owner leads to procedure-done: violated}\n"
    )
    scenario, trace = write_file(text), tmp_path / "run.trace"
    slotlab.expect(1, "counterexample", "show", scenario)
    slotlab.run("check", scenario, "--trace", trace)
    slotlab.expect(1, "counterexample", "show", trace)


def test_only_a_complete_search_reports_holds(slotlab):
    assert slotlab.json("show", RIGHT_ORDER)["verdict"] == "holds"
    assert slotlab.output("show", RIGHT_ORDER, "--seed", 1).startswith("NO FAILURE FOUND")


def test_extracts_the_scenario_of_a_trace(slotlab, tmp_path):
    trace = save_counterexample(slotlab, tmp_path)
    assert slotlab.output("show", trace, "--format", "scenario") == (ROOT / WRONG_ORDER).read_text()


def test_html_embeds_the_counterexample_and_escapes_text(slotlab, write_file):
    title = "</script> SLOTLAB_ENGINE"
    scenario = write_file(re.sub("title: .*", f"title: {title}", (ROOT / WRONG_ORDER).read_text()))
    page = slotlab.output("show", scenario, "--format", "html")
    data = json.loads(re.search('id="data">(.*?)</script>', page)[1])
    told = data["runs"][data["ending"]]
    assert told["opened"]["info"]["title"] == title
    assert len(told["run"]["lines"]) == len(told["opened"]["entries"]) - 1 >= 5
    assert told["run"]["violation"] == "slot 7 has no owner"
    assert bool(data["levels"]) == ('id="engine"></script>' not in page)


def test_documented_damage_is_no_failure(slotlab, write_file):
    """The cluster specification permits the loss of a master that has no replica."""
    path = write_file("title: t\ncluster: {masters: 3}\nfaults: [{crash: C, restart: never}]\n")
    assert slotlab.json("check", path)["answer"] == "DOCUMENTED LOSS"
    assert slotlab.output("show", path).startswith("DOCUMENTED LOSS")
