"""Tests `slotlab compare TRANSCRIPT --server`."""

import json

import pytest

from harness import ROOT, TRANSCRIPT

SERVER = ("--server", "redis-server")


@pytest.fixture
def transcript():
    return json.loads((ROOT / TRANSCRIPT).read_text())


def test_replies_of_the_binary_replace_the_recorded_ones(slotlab, write_file, transcript):
    step = next(step for step in transcript["steps"] if "reply" in step)
    step["reply"] = {"type": "status", "value": "wrong"}
    path = write_file(json.dumps(transcript), "t.json")
    slotlab.expect(1, "1 differs", "compare", path)
    slotlab.expect(0, "1 passed", "compare", path, *SERVER)


def test_timeout_on_both_sides_is_inconclusive(slotlab, write_file, transcript):
    transcript["steps"].insert(0, {"wait": "A sees 100 at A", "timeout_s": 1})
    path = write_file(json.dumps(transcript), "t.json")
    slotlab.expect(3, "0 replies and views compared", "compare", path, *SERVER)


@pytest.mark.parametrize("server", [(), SERVER])
def test_setting_cannot_add_directives(slotlab, write_file, transcript, server):
    transcript["config"] = {"enable-debug-command": "yes\nloadmodule module.so"}
    path = write_file(json.dumps(transcript), "t.json")
    slotlab.expect_error("must be one line", "compare", path, *server)
