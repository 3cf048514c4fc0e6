"""Tests `slotlab compare TRANSCRIPT --against BINARY`."""

import json

import pytest

from harness import ROOT, TRANSCRIPT

SERVER = ("--against", "redis-server", "--only", "redis-7.0.15")


@pytest.fixture
def transcript():
    return json.loads((ROOT / TRANSCRIPT).read_text())


def test_binary_is_compared_with_the_recorded_replies(slotlab, write_file, transcript):
    slotlab.expect(0, "SAME", "compare", TRANSCRIPT, *SERVER)
    step = next(step for step in transcript["steps"] if "reply" in step)
    step["reply"] = {"type": "status", "value": "wrong"}
    path = write_file(json.dumps(transcript), "t.json")
    slotlab.expect(1, 'new: {"type": "status", "value": "wrong"}', "compare", path, *SERVER)
    args = ("compare", "redis-server", "--against", path, "--only", "redis-7.0.15")
    slotlab.expect(1, 'old: {"type": "status", "value": "wrong"}', *args)


def test_timeout_of_a_recorded_wait_is_a_difference(slotlab, write_file, transcript):
    transcript["steps"].insert(0, {"wait": "A sees 100 at A", "timeout_s": 1})
    path = write_file(json.dumps(transcript), "t.json")
    slotlab.expect(1, "old: times out", "compare", path, *SERVER)


def test_step_that_needs_the_model_is_inconclusive(slotlab, write_file, transcript):
    transcript["steps"].insert(0, {"release": "A"})
    path = write_file(json.dumps(transcript), "t.json")
    slotlab.expect(3, "cannot run on a binary", "compare", path, *SERVER)


@pytest.mark.parametrize("server", [(), SERVER])
def test_setting_cannot_add_directives(slotlab, write_file, transcript, server):
    transcript["config"] = {"enable-debug-command": "yes\nloadmodule module.so"}
    path = write_file(json.dumps(transcript), "t.json")
    slotlab.expect_error("must be one line", "compare", path, *server)


def test_longer_port_is_not_the_address_of_a_node(slotlab, write_file, transcript):
    reply = {"type": "bulk", "value": "127.0.0.1:70010 %A"}
    command = ["PING", "127.0.0.1:70010 127.0.0.1:7001"]
    transcript["steps"].insert(0, {"at": "A", "cmd": command, "reply": reply})
    slotlab.expect(0, "SAME", "compare", write_file(json.dumps(transcript), "t.json"))


def test_setting_beyond_the_range_of_the_model_is_an_error(slotlab, write_file, transcript):
    transcript["config"] = {"cluster-replica-validity-factor": "1001"}
    slotlab.expect_error("'0' to '1000'", "compare", write_file(json.dumps(transcript), "t.json"))


def test_unknown_wait_for_a_task_is_an_error(slotlab, write_file, transcript):
    transcript["steps"].insert(0, {"wait": "#T1 at A was canceled", "timeout_s": 1})
    slotlab.expect_error("was retried", "compare", write_file(json.dumps(transcript), "t.json"))


def test_order_of_the_keys_of_a_fault_does_not_matter(slotlab, write_file):
    path = ROOT / "scenarios/transcripts/redis-8.6.2/asm-write-pause.json"
    transcript = json.loads(path.read_text())
    step = next(step for step in transcript["steps"] if "when" in step)
    step["pause"] = step.pop("pause")
    slotlab.expect(0, "SAME", "compare", write_file(json.dumps(transcript), "t.json"))


def test_deferred_reply_can_be_read_again(slotlab, write_file, transcript):
    ping, pong = {"at": "A", "cmd": ["PING"]}, {"reply": {"type": "status", "value": "PONG"}}
    read = {"reply_to": "x"} | pong
    transcript["steps"][:0] = [ping | {"later": "x"}, read, ping | pong, read]
    slotlab.expect(0, "SAME", "compare", write_file(json.dumps(transcript), "t.json"))


@pytest.mark.parametrize("record, stray", [("type", {}), ("length", {"value": []})])
def test_reply_has_only_the_recorded_part(slotlab, write_file, transcript, record, stray):
    reply = {"type": "array", "length": 0} | stray
    transcript["steps"][0] = {"at": "A", "cmd": ["KEYS", "*"], "record": record, "reply": reply}
    slotlab.expect_error("is not allowed", "compare", write_file(json.dumps(transcript), "t.json"))
