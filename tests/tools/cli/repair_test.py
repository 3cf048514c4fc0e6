"""Tests repair plans, and `slotlab repair` on model nodes. tests/live has the real servers."""

import json
import os
import re
import subprocess

import pytest

from harness import assert_rejected

SCENARIO = """\
title: A half-migrated slot with a duplicate key
cluster:
  A: {slots: [0-8191], keys: {3300: ["{b}1", "{b}2"]}}
  B: {slots: [8192-16383], keys: {3300: ["{b}2", "{b}3"]}}
views:
  A: {migrating: {3300: B}}
  B: {importing: {3300: A}}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
"""


@pytest.fixture
def address(slotlab, write_file):
    """Of a node of the served cluster."""
    serve = [slotlab.path, "serve", write_file(SCENARIO)]
    with subprocess.Popen(serve, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as server:
        server.stdout.readline()
        yield json.loads(server.stdout.readline())["nodes"]["A"]
        server.terminate()


def test_printed_plan_is_the_checked_plan(slotlab, write_file, address):
    text = " ".join(slotlab.run("diagnose", "--from", address, "--explain").stdout.split())
    assert not re.search(r"set -e|xargs|\$\(", text)
    assert re.match("PROBLEM:.*Cause:.*At risk:.*Plan:.*Not checked:.*Next step:", text)
    report = slotlab.json("diagnose", "--from", address, "--explain", status=1)
    assert report["findings"][0]["commands"]
    (finding,) = report["findings"]
    for number, (command, step) in enumerate(zip(finding["commands"], finding["steps"]), 1):
        assert " ".join(step["checks"]) in text.split(f" {number}. {command} ")[1]
        assert all(fact in str(step["checks"]) for fact in ("node id", "master", "epoch", "slot"))
    assert [search["crashes"] for search in finding["verification"]] == [0, 1]
    for search in finding["verification"]:
        steps = re.findall(r"{step: .*", search["scenario"])
        assert all("on-no-reply: stop" in step and "on-error" not in step for step in steps)
        ids = dict(re.findall(r'([\d.]+:\d+)"?: +{.*?([0-9a-f]{40})', search["scenario"]))
        actions = [step for step in steps if not re.search("NODES|COUNTKEYS", step)]
        for action, printed in zip(actions, finding["steps"], strict=True):
            if command := re.search(r"CLUSTER [\w .:]+", action):
                assert [ids.get(arg, arg) for arg in command[0].split()] == printed["command"]
            else:
                assert "migrate-keys" in action and printed["command"][0] == "MIGRATE"
        check = json.loads(slotlab.run("check", write_file(search["scenario"]), "--json").stdout)
        assert (check["verdict"], check["states"]) == (search["verdict"], search["states"])


def test_unsafe_actions_have_counterexamples(slotlab, tmp_path, address):
    report = slotlab.json("diagnose", "--from", address, "--explain", status=1)
    actions = report["findings"][0]["unsafe_actions"]
    assert [action["certain"] for action in actions] == [True, True, False]
    for action in actions:
        trace = tmp_path / "run.trace"
        trace.write_text(action["replay"], encoding="utf-8")
        shown = slotlab.run("show", trace)
        assert re.search("VIOLATED|forever", shown.stdout), shown.stderr


@pytest.fixture
def repair(slotlab, address, tmp_path):
    """A function that repairs the served cluster, and returns the exit status and the report."""

    def run(*options, reply=b""):
        command = [slotlab.path, "repair", "--from", address, "--json", *options]
        result = subprocess.run(command, input=reply, capture_output=True, cwd=tmp_path)
        return result.returncode, json.loads(result.stdout or "null")

    return run


def test_asks_saves_and_verifies(slotlab, address, repair, tmp_path):
    before = slotlab.json("diagnose", "--from", address, status=1)
    status, report = repair(reply=b"no\n")
    assert (status, report["outcome"], report["journal"]) == (1, "declined", "")
    assert list(report)[:5] == ["format", "status", "findings", "unchecked", "assumptions"]
    assert report["status"] == "failed"
    assert slotlab.json("diagnose", "--from", address, status=1) == before
    status, report = repair(reply=b"yes\n")
    assert (status, report["keys_before"], report["keys_after"]) == (0, 4, 3)
    assert "RESTORE {b}2 0 " in (tmp_path / report["duplicates_file"]).read_text()
    journal = (tmp_path / report["journal"]).read_text().splitlines()
    events = [json.loads(line) for line in journal]
    names = [event.get("command", [event["event"]])[0] for event in events]
    assert names.index("saved") < names.index("DEL") and names[-1] == "result"
    assert repair()[0] == 0


@pytest.mark.parametrize("kind", ("symlink", "link", "owner", "mode"))
def test_duplicates_file_is_private(repair, tmp_path, kind):
    path, other = tmp_path / "journal.duplicates", tmp_path / "other"
    other.touch()
    other.chmod(0o666)
    if kind == "owner":
        if os.geteuid() != 0:
            pytest.skip("only root can give a file away")
        os.chown(other, 1, 1)
    {"symlink": os.symlink, "link": os.link}.get(kind, os.rename)(other, path)
    status, _ = repair("--yes", "--journal", "journal")
    if kind == "mode":
        assert (status, path.stat().st_mode & 0o777) == (0, 0o600)
    else:
        assert (status, path.read_text()) == (2, "")


def test_invalid_input_is_rejected(slotlab, tmp_path):
    command = ["repair", "--from", "127.0.0.1:1"]
    assert_rejected(slotlab.run("repair"), "--from")
    assert_rejected(slotlab.run(*command), "127.0.0.1:1")
    assert_rejected(slotlab.run(*command, "--batch", "0"), "--batch")
    assert_rejected(slotlab.run(*command, "--journal", tmp_path / "none/file"), "--journal")
    assert "secret" not in slotlab.run(*command, "--map", "redis://:secret@host:1").stderr
