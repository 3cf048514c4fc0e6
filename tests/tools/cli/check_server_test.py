"""`slotlab check --server` on the Redis on PATH. tests/live/replay_test.py covers the events."""

import os
import re
import signal
import subprocess
from xml.etree import ElementTree

import pytest

from harness import HANG_SECONDS, RIGHT_ORDER, ROOT, SMALL_MODEL, WRONG_ORDER, record_trace

pytestmark = pytest.mark.check_options("--no-frequency")

SERVER = ("--server", "redis-server")
FINDING = "scenarios/findings/two-reshards-at-once.yaml"
NEEDS_BUMP = "scenarios/epochs/source-greatest.yaml"

ONE_COMMAND = """title: t
cluster:
  A: {slots: [3300, anchor], keys: {3300: [b]}}
  B: {slots: [7, 8, anchor]}
views: {A: {importing: {8: B}}}
servers: {persist-keys: true, options: {%s}}
operator: {steps: [{step: 1, to: A, send: %s}]}
faults: [{crash: A, power-loss: true}]
check: {sometimes: [crashed]}
expect: {crashed: reached}
"""


@pytest.fixture
def dialect(live_options):
    return live_options.dialect


@pytest.fixture
def server(dialect):
    """The options for a replay without the probes."""
    return (*SERVER, "--dialect", dialect)


def test_confirms_every_counterexample_and_nothing_else(slotlab, server):
    report = slotlab.json("check", FINDING, *server, status=1)["server"]
    assert [(replay["property"], replay["status"]) for replay in report["replays"]] == [
        ("no-key-loss", "confirmed"),
        ("slot-has-owner", "confirmed"),
    ]
    assert all(all(replay["compared"].values()) for replay in report["replays"])


def test_binary_runs_if_the_model_finds_nothing(slotlab, server, tmp_path):
    output = slotlab.expect(0, "no failure in a sample of 50 runs", "check", RIGHT_ORDER, *server)
    assert output.startswith("NO FAILURE FOUND") and "Not proof" in output
    assert "on 3 masters" in " ".join(output.split())
    slotlab.output("check", RIGHT_ORDER, *server, "--runs", 2, "--junit", tmp_path / "r.xml")
    assert "in 2 runs" in ElementTree.parse(tmp_path / "r.xml").find(".//system-out").text


def test_the_binary_selects_the_dialect(slotlab, dialect, write_file):
    text = re.sub("(?m)^dialect:.*", "dialect: valkey-9", (ROOT / FINDING).read_text())
    report = slotlab.json("check", write_file(text), *SERVER, status=1)
    assert report["dialect"].startswith(dialect.rsplit(".", 1)[0])


@pytest.mark.parametrize(
    "rule, option, command, events, expected",
    [
        ("", "maxmemory: 1", "SET b x", "", (1, "A", "reply to SET", "+OK", "-OOM")),
        # The node is down at the end, and is restarted for the comparison.
        ("", "appendfsync: 'no'", "SET b x", "power", (3, "A", "key b", '"x"', '"v0"')),
        ("-bump-on-import", "", "CLUSTER SETSLOT 8 NODE A", "",
         (1, "A", "config epoch of A", "1", "3")),
        ("-update-to-stale-sender", "", "CLUSTER SETSLOT 7 NODE A", "A heartbeat to B; A -> B",
         (3, "B", "packet to A", "none", "UPDATE")),
    ],
)
def test_reports_each_kind_of_difference(
    slotlab, dialect, write_file, rule, option, command, events, expected
):
    def replay(dialect, options, status):
        scenario = write_file(ONE_COMMAND % (options, command))
        trace = record_trace(slotlab, scenario, dialect, "operator;" + events)
        return slotlab.json("check", trace, *SERVER, status=status)["server"]["replays"][0]

    assert replay(dialect, "", 0)["status"] == "confirmed"
    found = replay(dialect + rule, option, 3)
    values = found["model"].split()[0], found["server"].split()[0]
    assert (found["event"], found["node"], found["field"], *values) == expected


def test_random_runs_decide_if_the_binary_leaves_the_counterexample(slotlab, dialect):
    """The model has a bug that the binary lacks, as after a fix."""
    args = ("check", NEEDS_BUMP, *SERVER, "--dialect", dialect + "-bump-on-import")
    output = slotlab.expect(0, "leaves the model's counterexample at event", *args)
    assert output.startswith("NO FAILURE FOUND") and "confirmed" not in output
    assert output == slotlab.output(*args)


def test_damage_fails_a_suite_that_expects_it(slotlab, server, tmp_path):
    junit = tmp_path / "r.xml"
    report = slotlab.json("check", NEEDS_BUMP, WRONG_ORDER, *server, "--junit", junit, status=1)
    assert [case["status"] for case in report["cases"]] == ["ok", "FAIL"]
    assert "no owner" in ElementTree.parse(junit).find(".//failure").get("message")


@pytest.mark.parametrize(
    "command, status, message",
    [
        ("INFO", 0, "not compared: the contents of the replies to INFO"),
        ("RESTORE b 0 x", 3, "gives no result at event 1"),
    ],
)
def test_says_what_it_cannot_compare(slotlab, dialect, write_file, command, status, message):
    trace = record_trace(slotlab, write_file(ONE_COMMAND % ("", command)), dialect, "operator")
    slotlab.expect(status, message, "check", trace, *SERVER)


def test_a_saved_counterexample_is_replayed(slotlab, dialect, tmp_path):
    trace = tmp_path / "run.trace"
    slotlab.output("check", WRONG_ORDER, "--dialect", dialect, "--trace", trace)
    slotlab.expect(1, "the damage remains", "check", trace, *SERVER)
    slotlab.expect_error("as it is", "check", trace, *SERVER, "--dialect", dialect)


@pytest.mark.parametrize(
    "action, status, message",
    [("resume", 1, "confirmed"), ("interrupt", 3, "interrupted"), ("crash", 3, "on B, process")],
)
def test_stop_at(slotlab, dialect, tmp_path, action, status, message):
    slotlab.output("check", WRONG_ORDER, "--dialect", dialect, "--trace", tmp_path / "run.trace")
    command = [slotlab.path, "check", tmp_path / "run.trace", *SERVER, "--stop-at", "1"]
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen(command, cwd=ROOT, text=True, **pipes) as process:
        prompt = "".join(process.stderr.readline() for _ in range(6))
        assert "Stopped before event 1: operator -> B" in prompt
        pid = int(re.search(r"B +gdb .*-p (\d+)", prompt)[1])
        assert "redis" in os.readlink(f"/proc/{pid}/exe")
        if action == "crash":
            os.kill(pid, signal.SIGSEGV)
        if action == "interrupt":
            process.send_signal(signal.SIGINT)
            process.wait(HANG_SECONDS)
        assert message in " ".join(process.communicate("\n", timeout=HANG_SECONDS)[0].split())
        assert process.returncode == status
    assert not os.path.exists(f"/proc/{pid}")


@pytest.mark.parametrize(
    "message, args",
    [
        ("requires --server", (WRONG_ORDER, "--stop-at", "1")),
        ("cannot stop at event 999", (WRONG_ORDER, *SERVER, "--stop-at", "999")),
        ("there is no counterexample", (RIGHT_ORDER, *SERVER, "--stop-at", "1")),
        ("require a single scenario", (WRONG_ORDER, FINDING, *SERVER, "--stop-at", "1")),
        ("textbook model", (SMALL_MODEL, *SERVER)),
        ("README.md", (WRONG_ORDER, "--server", "./README.md")),
    ],
)
def test_rejects(slotlab, message, args):
    slotlab.expect_error(message, "check", *args)
