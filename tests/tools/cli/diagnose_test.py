"""Tests `slotlab diagnose` on pasted terminal output and on simulated nodes."""

import contextlib
import json
import re
import socket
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


def query(address, *args):
    """Sends a command and formats the reply like `redis-cli --raw`."""
    host, port = address.split(":")
    with (
        socket.create_connection((host, int(port)), 10) as connection,
        connection.makefile("rb") as source,
    ):
        connection.sendall(" ".join(args).encode() + b"\r\n")

        def reply():
            line = source.readline().decode().rstrip("\r\n")
            if line[0] == "*":
                return "".join(reply() for _ in range(int(line[1:])))
            if line[0] == "$":
                return source.read(int(line[1:]) + 2).decode().rstrip("\r\n") + "\n"
            return line[1:] + "\n"

        return reply()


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
    assert finding["commands"]


def test_plan_sends_the_missing_setslot_to_the_target(slotlab):
    (finding,) = diagnose(slotlab, ROOT / "tests/data/dumps/source-updated-first.txt")["findings"]
    assert finding["slots"] == [40]
    assert finding["commands"] == [
        "On 127.0.0.1:7401: CLUSTER SETSLOT 40 NODE e44c6ded61e4fbc0039006fa731644a749b98e36"
    ]


KEY_COUNTS = """\
me@host:~$ redis-cli -h 127.0.0.1 -p 7400 CLUSTER COUNTKEYSINSLOT 38
{0}redis-cli -h 127.0.0.1 -p 7401 CLUSTER COUNTKEYSINSLOT 38
{1}me@host:~$
"""


def diagnose_with_replies(slotlab, tmp_path, pasted, *more):
    replies = tmp_path / "replies.txt"
    replies.write_text(pasted, encoding="utf-8")
    return diagnose(slotlab, HALF_MOVED, replies, *more)["findings"][0]


def test_accepts_pasted_key_counts(slotlab, tmp_path):
    known = diagnose(
        slotlab, HALF_MOVED, "--keys", "127.0.0.1:7400=5", "--keys", "127.0.0.1:7401=1"
    )["findings"][0]
    assert known["keys"] == {"127.0.0.1:7400": 5, "127.0.0.1:7401": 1}
    five, one = "(integer) 5\n", "(integer) 1\n"
    # Replies follow each command, or the last one if several were pasted at once.
    assert diagnose_with_replies(slotlab, tmp_path, KEY_COUNTS.format(five, one)) == known
    assert diagnose_with_replies(slotlab, tmp_path, KEY_COUNTS.format("", five + one)) == known
    assert diagnose_with_replies(
        slotlab,
        tmp_path,
        "127.0.0.1:7400> cluster countkeysinslot 38\r\n(integer) 5\r\n"
        '127.0.0.1:7401> cluster getkeysinslot 38 100\r\n1) "b{1}"\r\n',
    )["keys_unknown_at"] == ["127.0.0.1:7401"]  # the key hashes to another slot


def test_reply_is_not_attributed_to_an_unreachable_node(slotlab, tmp_path):
    finding = diagnose_with_replies(
        slotlab,
        tmp_path,
        KEY_COUNTS.format(
            "", "Could not connect to Redis at 127.0.0.1:7400: Connection refused\n(integer) 1\n"
        ),
    )
    assert finding["keys"] == {"127.0.0.1:7401": 1}
    assert finding["keys_unknown_at"] == ["127.0.0.1:7400"]


def test_reply_from_unknown_node_is_rejected(slotlab, tmp_path):
    replies = tmp_path / "replies.txt"
    replies.write_text("$ redis-cli cluster countkeysinslot 38\n5\n", encoding="utf-8")
    assert_rejected(slotlab.run("diagnose", HALF_MOVED, replies), "replies.txt:1", "127.0.0.1:6379")


def test_unsafe_actions_have_counterexamples(slotlab, tmp_path):
    actions = diagnose(slotlab, HALF_MOVED, "--explain")["findings"][0]["unsafe_actions"]
    assert [action["certain"] for action in actions] == [True, True, False]
    for action in actions:
        trace = tmp_path / "run.trace"
        trace.write_text(action["replay"], encoding="utf-8")
        shown = slotlab.run("show", trace)
        assert re.search("VIOLATED|forever", shown.stdout), shown.stderr


@pytest.mark.parametrize(
    "dialect, begin, status_command, cancel",
    (
        (
            "valkey-9",
            "A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B",
            ["CLUSTER", "GETSLOTMIGRATIONS"],
            ["CLUSTER CANCELSLOTMIGRATIONS"],
        ),
        (
            "redis-8",
            "B, send: CLUSTER MIGRATION IMPORT 3300 3300",
            ["CLUSTER", "MIGRATION", "STATUS", "ALL"],
            ["CLUSTER MIGRATION CANCEL ALL"] * 2,
        ),
    ),
)
def test_stalled_atomic_slot_migration(slotlab, tmp_path, dialect, begin, status_command, cancel):
    file = tmp_path / "cluster.yaml"
    file.write_text(STALLED_MIGRATION.format(dialect, begin), encoding="utf-8")
    with serving(slotlab, file) as nodes:
        live_findings = diagnose(slotlab, "--from", nodes["C"])["findings"]
        texts = "".join(query(nodes[name], "CLUSTER", "NODES") for name in "ABC")
        replies = "".join(
            f"{nodes[name]}> {' '.join(status_command)}\n{query(nodes[name], *status_command)}"
            for name in "AB"
        )
    pasted = tmp_path / "pasted.txt"
    pasted.write_text(texts + replies, encoding="utf-8")
    for findings in (live_findings, diagnose(slotlab, pasted)["findings"]):
        (finding,) = findings
        assert (finding["slots"], finding["kind"]) == ([3300], "atomic-migration")
        assert [line.split(" ", 2)[2] for line in finding["commands"]] == cancel
    pasted.write_text(texts, encoding="utf-8")
    incomplete = json.loads(slotlab.run("diagnose", pasted, "--dialect", dialect, "--json").stdout)
    assert (incomplete["findings"], incomplete["status"]) == ([], "inconclusive")
    assert incomplete["migrations_unknown_at"] == [nodes[name] for name in "ABC"]


def test_invalid_input_is_rejected(slotlab, tmp_path):
    bad = tmp_path / "bad.txt"
    bad.write_text("$ redis-cli\n0123456789abcdef0123 not a node\n", encoding="utf-8")
    assert_rejected(slotlab.run("diagnose", bad), "bad.txt:2")
    assert_rejected(slotlab.run("diagnose", tmp_path / "none.txt"), "none.txt")
    assert "same node" in diagnose(slotlab, DUMPS[0], DUMPS[0])["unknown"][0]
    assert_rejected(slotlab.run("diagnose", DUMPS[0], "--keys", "A=1"), "ADDRESS=N")
    assert_rejected(slotlab.run("diagnose", DUMPS[0], "--dialect", "redis"), "--dialect")
    assert_rejected(slotlab.run("diagnose"), "--from")
    assert_rejected(slotlab.run("diagnose", "--from", "127.0.0.1:1"), "127.0.0.1:1")
