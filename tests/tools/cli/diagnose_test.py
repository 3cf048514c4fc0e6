"""Tests `slotlab diagnose` on saved output and on simulated nodes."""

import contextlib
import json
import subprocess

import pytest

from harness import ROOT, assert_rejected

HALF_MOVED = ROOT / "tests/data/dumps/half-moved.txt"
STALLED_MIGRATION = """\
title: A migration that hangs
description: An atomic slot migration never completes.
dialect: {0}
cluster:
  A: {{epoch: 1, slots: [3300, anchor]}}
  B: {{epoch: 2, slots: [anchor]}}
  C: {{epoch: 3, slots: [anchor]}}
operator:
  steps:
    - {{step: hold, to: A, send: DEBUG SLOTMIGRATION PREVENT-PAUSE 1}}
    - {{step: begin, to: {1}}}
check: {{always: [slot-has-owner]}}
expect: {{slot-has-owner: holds}}
"""


@contextlib.contextmanager
def serving(slotlab, file):
    """Serves the scenario, runs two operator steps and yields the node addresses."""
    process = subprocess.Popen(
        [slotlab.path, "serve", str(file)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    )
    with process:
        process.stdout.readline()
        nodes = json.loads(process.stdout.readline())["nodes"]
        process.stdin.write("step 2\nsettle\n")
        process.stdin.flush()
        for _ in range(2):
            assert json.loads(process.stdout.readline())["ok"]
        yield nodes
        process.stdin.close()


DUMPS = [ROOT / "tests/data/dumps" / name for name in ("unowned-slot-a.txt", "unowned-slot-b.txt")]


def diagnose(slotlab, *args):
    result = slotlab.run("diagnose", *args, "--json")
    assert (result.returncode, result.stderr) == (1, "")
    return json.loads(result.stdout)


def test_exported_scenario_can_be_checked(slotlab, tmp_path):
    generated = tmp_path / "exported.yaml"
    assert slotlab.run("diagnose", *DUMPS, "--scenario", generated).returncode == 1
    check = json.loads(slotlab.run("check", generated, "--json").stdout)
    owned = next(p for p in check["properties"] if p["name"] == "slot-has-owner")
    assert (owned["verdict"], owned["depth"]) == ("violated", 0)


def test_accepts_pasted_terminal_output(slotlab, tmp_path):
    texts = HALF_MOVED.read_text(encoding="utf-8")
    lines = texts.splitlines()
    texts = [lines[i : i + len(lines) // 3] for i in range(0, len(lines), len(lines) // 3)]
    pasted = tmp_path / "pasted.txt"
    pasted.write_text(
        "\r\n\r\n".join(
            f"me@host:~$ redis-cli -h 10.0.0.{i} -p 7400 -a secret --user me CLUSTER NODES\r\n"
            "Warning: Using a password on the command line may not be safe.\r\n" + "\r\n".join(text)
            for i, text in enumerate(texts)
        ),
        encoding="utf-8",
    )
    plain = ROOT / "tests/data/dumps/half-moved.txt"
    assert diagnose(slotlab, pasted) == diagnose(slotlab, plain)
    (finding,) = diagnose(slotlab, plain)["findings"]
    assert finding["slots"] == [38]
    assert finding["keys_unknown_at"] == ["127.0.0.1:7400", "127.0.0.1:7401"]
    assert "half migrated" in finding["problem"]
    assert not finding["commands"] and not finding["unsafe_actions"]


def test_saved_output_gives_the_state_of_slots_but_no_plan(slotlab):
    report = diagnose(slotlab, ROOT / "tests/data/dumps/source-updated-first.txt")
    (finding,) = report["findings"]
    assert (finding["slots"], finding["commands"]) == ([40], [])
    assert "the source released it" in finding["problem"]
    assert [each["condition"] for each in report["unmet"]] == ["live-evidence"]


@pytest.mark.parametrize(
    "dialect, begin",
    (
        ("valkey-9", "A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B"),
        ("redis-8", "B, send: CLUSTER MIGRATION IMPORT 3300 3300"),
    ),
)
def test_stalled_atomic_slot_migration(slotlab, tmp_path, dialect, begin):
    file = tmp_path / "cluster.yaml"
    file.write_text(STALLED_MIGRATION.format(dialect, begin), encoding="utf-8")
    with serving(slotlab, file) as nodes:
        repair = slotlab.json("repair", "--yes", "--from", nodes["C"], status=1)
        report = diagnose(slotlab, "--from", nodes["C"])
    assert (repair["outcome"], repair["commands"]) == ("refused", 0)
    (finding,) = report["findings"]
    assert (finding["slots"], finding["kind"]) == ([3300], "atomic-migration")
    assert [each["condition"] for each in report["unmet"]] == ["no-atomic-migration"]


def test_invalid_input_is_rejected(slotlab, tmp_path):
    bad = tmp_path / "bad.txt"
    bad.write_text("$ redis-cli cluster nodes\n0123456789abcdef0123 not a node\n", encoding="utf-8")
    assert_rejected(slotlab.run("diagnose", bad), "bad.txt:2")
    assert_rejected(slotlab.run("diagnose", tmp_path / "none.txt"), "none.txt")
    assert_rejected(slotlab.run("diagnose", DUMPS[0], "--dialect", "redis"), "--dialect")
    assert_rejected(slotlab.run("diagnose"), "--from")
    assert_rejected(slotlab.run("diagnose", "--from", "127.0.0.1:1"), "127.0.0.1:1")
