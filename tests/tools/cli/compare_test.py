"""Tests `slotlab compare` without a server binary."""

import json
import shlex
import xml.etree.ElementTree as xml

import pytest
from harness import ROOT, TRANSCRIPT, assert_rejected

TRANSCRIPTS = ROOT / "scenarios/transcripts"


def test_modified_transcript_fails(slotlab, tmp_path):
    good = TRANSCRIPTS / "addslots-guards.json"
    result = slotlab.run("compare", good)
    assert (result.returncode, result.stderr) == (0, "")
    assert result.stdout.startswith("SAME: no difference in ")
    wrong = tmp_path / "wrong.json"
    text = good.read_text(encoding="utf-8")
    wrong.write_text(
        text.replace("ERR Slot 100 is already busy", "ERR Slot 100 is free"), encoding="utf-8"
    )
    result = slotlab.run("compare", wrong)
    assert result.returncode == 1
    assert "ERR Slot 100 is free" in result.stdout
    assert len(slotlab.json("compare", wrong, status=1)["findings"]) == 1


def test_report_locates_differences(slotlab, write_file):
    text = (ROOT / "tests/data/conform/small.json").read_text()
    path = write_file(text.replace('"OK"', '"KO"'), "reply.json")
    (finding,) = slotlab.json("compare", path, status=1)["findings"]
    example = finding["example"]
    assert example["run"] == f"redis-7.0.15/{path}"
    assert example["events"][-1]["text"].endswith("SETSLOT 100 IMPORTING @A (line 12)")
    assert json.loads(example["new"]) == {"type": "status", "value": "KO"}
    assert json.loads(example["old"]) == {"type": "status", "value": "OK"}
    assert slotlab.json(*shlex.split(example["command"])[1:], status=1)["findings"] == [finding]
    final = write_file("{}".join(text.rsplit('{"100": "A"}', 1)), "final.json")
    unknown = write_file(text.replace('"CLUSTER", "MYID"', '"FROBNICATE"'), "unknown.json")
    report = slotlab.json("compare", final, unknown, status=1)
    assert report["findings"][0]["example"]["events"][-1]["text"] == "inspect A B"
    assert report["unchecked"] == [
        f"redis-7.0.15/{unknown}: the model does not implement FROBNICATE"
    ]


def test_one_incomplete_transcript_is_inconclusive(slotlab, write_file):
    text = (ROOT / "tests/data/conform/small.json").read_text()
    good = [write_file(text, f"good-{i}.json") for i in range(10)]
    unknown = write_file(text.replace('"CLUSTER", "MYID"', '"FROBNICATE"'), "unknown.json")
    slotlab.expect(3, "does not implement FROBNICATE", "compare", *good, unknown)


def test_bad_input(slotlab, tmp_path):
    broken = tmp_path / "broken.json"
    broken.write_text('{\n  "name": 3\n}', encoding="utf-8")
    empty = tmp_path / "empty"
    empty.mkdir()
    for args, message in [
        (["compare"], "expected NEW --against OLD"),
        (["compare", broken], "broken.json:"),
        (["compare", tmp_path / "none.json"], "none.json"),
        (["compare", TRANSCRIPT, "--walks", "3"], "only their recorded runs"),
        (["compare", "redis-8"], "add --against OLD"),
        (["compare", TRANSCRIPT, "--against", TRANSCRIPT], "only one side"),
        (["compare", "redis-8", "redis-7.0", "--against", "redis-8"], "expected one"),
        (["compare", "redis-8", "--against", "redis-7.0+x"], "dialect"),
        (["compare", "redis-8", "--against", "model"], "must be a binary"),
        (["compare", "redis-8", "--against", "redis-8", "--debug"], "must be a binary"),
        (["compare", "redis-8", "--against", "redis-8", "--only", "x"], "selects no run"),
        (["compare", empty], "no transcripts"),
        (["compare", TRANSCRIPT, "--against", "redis-1.x"], "dialect"),
    ]:
        assert_rejected(slotlab.run(*args), message)


@pytest.mark.parametrize(
    "run, message",
    [
        ("crsh A", ":2:6: in 'crsh A': unknown step 'crsh'; did you mean 'crash'?"),
        ('"A: PING"', "write a command as in 'A> GET k'"),
        ("crash A B", "expected 'crash NODE"),
        ("inspect Z", "unknown node 'Z'"),
        ("Z> PING", "unknown node 'Z'"),
        ("A>", "expected a command"),
        ("advance soon", "expected a duration"),
        ("await A is happy", "expected a condition"),
        ("await A sees Z fail", "unknown node 'Z'"),
        ("reply &1", "no earlier command"),
        ("forge-ping A B gossip.size 1", "expected a field"),
        ("forge-ping A B ver", "missing argument"),
        ("deliver A B", "available only in 'slotlab step'"),
        ("{evnts: inspect}", "evnts"),
        ("{events: inspect, cluster: '{cluster: {A: {slot: 1}}}'}", "in this cluster"),
        ("{events: inspect, cluster: '<four>faults: [crash A]'}", "in this cluster"),
        ("<open>; inspect", "both sides must be server binaries"),  # The script is valid.
    ],
)
def test_bad_script(slotlab, write_file, run, message):
    path = write_file(f"runs:\n  x: {run}\n", "own.runs")
    slotlab.expect_error(message, "compare", "redis-8", "--against", "redis-8", "--run", path)


def test_scenario_is_refused_if_a_part_would_be_ignored(slotlab, write_file):
    text = "title: t\ncluster: {A: {slots: [7]}}\nservers: {options: {hz: 1}}\n"
    path = write_file(text, "own.yaml")
    slotlab.expect_error("option hz", "compare", "redis-8", "--against", "redis-8", "--run", path)


def test_runs_with_one_reason_are_one_entry(slotlab, write_file):
    text = (ROOT / "tests/data/conform/small.json").read_text()
    text = text.replace('"CLUSTER", "MYID"', '"FROBNICATE"')
    paths = [write_file(text, f"unknown-{i}.json") for i in range(10)]
    report = slotlab.output("compare", *paths, status=3)
    assert report.count("Incomplete:") == 1 and "(and 9 other runs)" in " ".join(report.split())
    assert slotlab.output("compare", *paths, "--verbose", status=3).count("Incomplete:") == 10


def test_many_differences_fit_in_80_lines(slotlab):
    args = ("compare", "valkey-9", "--against", "redis-7.0", "--only", "probe")
    count = len(slotlab.json(*args, status=1)["findings"])
    short, full = (slotlab.output(*args, *more, status=1) for more in ([], ["--verbose"]))
    assert len(short.splitlines()) <= 80 < len(full.splitlines())
    assert f"--verbose shows all {count} " in short and f"\n{count}. " in full
    assert "Then:" not in short and "Then:" in full


def test_unknown_run_lists_names(slotlab):
    args = ("compare", "redis-8", "--against", "redis-8", "--only")
    slotlab.expect_error("directed/migration", *args, "x")
    slotlab.expect_error("directed/key-expires", *args, "directed/")


def test_dialect_equals_itself(slotlab):
    report = slotlab.json("compare", "redis-7.0", "--against", "redis-7.0", "--walks", 1)
    assert report["status"] == "passed" and report["unchecked"] == []
    assert set(report["runs"]) == {"probe", "directed", "generated", "transcript", "walk"}


def test_rule_explains_its_runs_and_can_be_accepted(slotlab, tmp_path):
    args = ["compare", "redis-7.0-bump-on-import", "--against", "redis-7.0", "--only", "directed"]
    junit = tmp_path / "junit.xml"
    report = slotlab.json(*args, "--junit", junit, "--threads", 1, status=1)
    assert slotlab.json(*args, "--threads", 2, status=1) == report
    (difference,) = report["findings"]
    assert difference["name"] == "bump-on-import" and difference["runs"] > 1
    example = difference["example"]
    # An import needs two commands. Nothing else may remain.
    commands = [event["text"].split(" ", 3)[-1].split()[-2] for event in example["events"]]
    assert commands == ["IMPORTING", "NODE"]
    assert int(example["old"]) > int(example["new"]) and "epoch" in example["field"]
    (again,) = slotlab.json(*shlex.split(example["command"])[1:], status=1)["findings"]
    assert again["example"] == example
    assert len(xml.parse(junit).findall(".//failure")) == 1
    slotlab.expect(0, "Accepted: bump-on-import", *args, "--accept", "bump-on-import")
    slotlab.expect(1, "Unused: --accept routing", *args, "--accept", "routing")


@pytest.mark.long
def test_rule_that_only_a_later_run_shows_gets_an_example(slotlab):
    changes = slotlab.json("compare", "valkey-9", "--against", "redis-8", status=1)["findings"]
    assert all(change["example"] for change in changes if change["runs"] > 0)
