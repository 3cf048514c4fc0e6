"""Tests `slotlab conform`."""

import json

import pytest

from harness import ROOT, TRANSCRIPT, assert_rejected

TRANSCRIPTS = ROOT / "tests/data/transcripts"


def test_modified_transcript_fails(slotlab, tmp_path):
    good = TRANSCRIPTS / "addslots-guards.json"
    result = slotlab.run("conform", good)
    assert (result.returncode, result.stderr) == (0, "")
    assert "1 transcript: 1 passed" in result.stdout
    wrong = tmp_path / "wrong.json"
    text = good.read_text(encoding="utf-8")
    wrong.write_text(
        text.replace("ERR Slot 100 is already busy", "ERR Slot 100 is free"), encoding="utf-8"
    )
    result = slotlab.run("conform", wrong)
    assert result.returncode == 1
    assert "ERR Slot 100 is free" in result.stdout
    assert json.loads(slotlab.run("conform", wrong, "--json").stdout)["differ"] == 1


def test_report_locates_differences(slotlab, write_file):
    text = (ROOT / "tests/data/conform/small.json").read_text()
    path = write_file(text.replace('"OK"', '"KO"'), "reply.json")
    assert slotlab.run("conform", path).stdout.splitlines()[:5] == [
        f"differs          {path}  (redis-7.0)",
        '  step 1 (line 12)  {"at": "B", "cmd": ["CLUSTER", "SETSLOT", "100", "IMPORTING", "@A"]}',
        "    reply",
        '      expected  {"type": "status", "value": "KO"}',
        '      got       {"type": "status", "value": "OK"}',
    ]
    final = write_file("{}".join(text.rsplit('{"100": "A"}', 1)), "final.json")
    unknown = write_file(text.replace('"CLUSTER", "MYID"', '"FROBNICATE"'), "unknown.json")
    report = json.loads(slotlab.run("conform", final, unknown, "--json").stdout)
    assert report["transcripts"][0]["differences"][0]["step"] == "final"
    assert report["not_run"] == 1


def test_bad_input(slotlab, tmp_path):
    broken = tmp_path / "broken.json"
    broken.write_text('{\n  "name": 3\n}', encoding="utf-8")
    empty = tmp_path / "empty"
    empty.mkdir()
    for args, message in [
        (["conform"], "expected a transcript"),
        (["conform", broken], "broken.json:"),
        (["conform", tmp_path / "none.json"], "none.json"),
        (["conform", "--walks", "3"], "--server"),
        (["conform", TRANSCRIPTS, "--server", "redis-server", "--walks", "3"], "excludes"),
        (["conform", "--server", "redis-server", "--events", "0"], "--events"),
        (["conform", "--server", "redis-server", "--dialect", "x"], "dialect"),
        (["conform", "--server", "x", "--dialect", "redis-7.0", "--walks", "0"], "nothing"),
        (["conform", "--server", "redis-server", "--out", broken], "not a directory"),
        (["conform", empty], "no transcripts"),
        (["conform", TRANSCRIPTS, "--dialect", "x"], "dialect"),
    ]:
        assert_rejected(slotlab.run(*args), message)
