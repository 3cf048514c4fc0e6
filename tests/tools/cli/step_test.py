"""Tests `slotlab step`, and through it the session's commands."""

import os
import pty
import re
import subprocess

import pytest

from harness import HANG_SECONDS, RIGHT_ORDER, ROOT, WRONG_ORDER

pytestmark = pytest.mark.check_options("--no-frequency")

OPEN_SLOT = ("B> CLUSTER SETSLOT 749 IMPORTING A", "A CLUSTER SETSLOT 749 MIGRATING B")
TAKE_SLOT = "B> CLUSTER SETSLOT 749 NODE B"


def step(slotlab, *commands, target=None, status=0):
    """Returns the output of each command, and standard error. The default is the sandbox."""
    lines = "".join(command + "\n" for command in commands)
    result = slotlab.run("step", *([target] if target else []), input=lines)
    assert result.returncode == status, result.stderr
    return [part.partition("\n")[2] for part in result.stdout.split("\n> ")[1:]], result.stderr


def finish(slotlab, *commands, **options):
    return step(slotlab, *commands, **options)[0][-1]


def test_redirections(slotlab):
    replies, _ = step(
        slotlab,
        "SET alice 1",
        "SET {alice}:cart 2",
        *OPEN_SLOT,
        "MIGRATE B alice 0 5000",
        "MGET alice {alice}:cart",
        "GET alice",
        "B",
        "GET alice",
        "ASKING",
        "get alice",
    )
    first_lines = [reply.split("\n")[0] for reply in replies]
    assert first_lines[4] == "OK" and first_lines[5].startswith("(error) TRYAGAIN")
    assert first_lines[6:] == ["(error) ASK 749 B", "", "(error) MOVED 749 A", "OK", '"1"']


def test_a_failover_after_step_4(slotlab):
    def find_owner(*commands):
        output = finish(slotlab, "step until 4", *commands, "settle", target="demo/right-order")
        return re.search(r"\n  B1 +master +\d+ +(\w+)", output)[1]

    assert find_owner("settle", "crash B") == "B1"
    assert find_owner("deliver B B1", "crash B") == "B1"
    assert find_owner("crash B") == "A"


def test_a_held_message_waits_while_time_passes(slotlab):
    replies, _ = step(slotlab, "SET alice 1", "hold A A1", "settle", "release A A1", "settle")
    assert "held: A -> A1: replicated SET alice 1" in replies[2]
    assert "A1 copies the key alice" in replies[4]


def test_timers_follow_the_clock(slotlab):
    replies, _ = step(slotlab, "crash B", "advance 14s", "advance 1100ms", "next")
    assert "suspects" not in replies[1]
    assert re.search(r"15\.\d+ s  A suspects B", replies[2])


def test_a_blocked_command_is_answered_later(slotlab):
    replies, _ = step(slotlab, "SET alice 1", "WAIT 1 0", "B> PING", "settle")
    assert replies[1].startswith("(no reply yet") and replies[2] == "PONG\n"
    assert "A> WAIT 1 0\n(integer) 1\n" in replies[3]


def test_a_property_change_is_reported(slotlab):
    replies, _ = step(slotlab, "step 4", "check", target=WRONG_ORDER)
    assert "slot-has-owner is now false: slot 7 has no owner" in replies[0]
    assert re.search(r"slot-has-owner +false: slot 7 has no owner", replies[1])
    assert re.search(r"crashed +false\n", replies[1])


def test_undo_redo_and_branches(slotlab):
    commands = (*OPEN_SLOT, TAKE_SLOT, "undo 2", "log", "redo", "crash C", "log", "reset")
    replies, _ = step(slotlab, *commands)
    assert "importing" in replies[3] and "migrating" not in replies[3]
    assert replies[4].count("(undone)") == 2
    assert "migrating to B" in replies[5]
    assert replies[7].endswith("3  crash C\n")
    assert replies[8].startswith("initial state") and "importing" not in replies[8]


def test_take_selects_events_by_label(slotlab):
    commands = ("take heartbeat", "take zebra", "take A heartbeat to B", "take step 1", "events")
    replies, errors = step(slotlab, *commands, target=WRONG_ORDER, status=2)
    assert "line 1: 6 enabled events match 'heartbeat'; add keywords to select one:" in errors
    assert "line 2: no enabled event matches 'zebra'" in errors
    assert "B: importing 7 from A" in replies[3]
    assert "A -> B: HEARTBEAT" in replies[4] and "(step 2)" in replies[4]


def test_a_saved_session_can_be_shown_checked_and_continued(slotlab, tmp_path):
    trace, scenario = tmp_path / "run.trace", tmp_path / "run.yaml"
    commands = ("A> CLUSTER SETSLOT 7 NODE B", "pause C", f"save {trace}", f"save {scenario}")
    step(slotlab, *commands, target=RIGHT_ORDER)
    slotlab.expect(1, "slot 7 has no owner", "show", trace)
    assert "{pause: [C]}" in scenario.read_text()
    assert slotlab.run("check", scenario, "--max-states", 2000).returncode == 1
    replies, _ = step(slotlab, "goto 2", "B> PING", "view C", f"save {trace}", target=trace)
    assert "paused" in replies[2] and "saved 3 events" in replies[3]


def test_a_trace_is_replayed_by_identity(slotlab, tmp_path):
    trace = tmp_path / "run.trace"
    step(slotlab, "step 5", "settle", f"save {trace}", target=WRONG_ORDER)
    expected = finish(slotlab, "goto 6", target=trace)
    text = re.sub(r"(?m)^( +\d+  .*  # ).*", r"\1reworded", trace.read_text())
    trace.write_text(text)
    assert finish(slotlab, "goto 6", target=trace) == expected
    trace.write_text(re.sub("fingerprint.*\n", "", text).replace("IMPORTING A", "IMPORTING C", 1))
    _, errors = step(slotlab, target=trace, status=2)
    assert re.search(r"run.trace:\d+:6: event 1 is not enabled", errors)


def test_an_invalid_command_changes_nothing_and_exits_2(slotlab):
    cases = {
        "crsh B": "did you mean 'crash'",
        "crash D": "unknown node 'D'",
        "restart B": "B is up",
        "partition A A": "two different nodes",
        "deliver A B": "no message from A to B",
        "next": "the cluster has settled",
        "D> PING": "unknown node 'D'",
        "GET foo": "does not have slot 12182",
        "HSET k f v": "the model does not have HSET",
        "CLUSTER SETSLOT 7 NODE D": "unknown node 'D'",
        "step until 9": "no further step '9'",
        "undo": "only 0 commands",
        "goto x": "expected 'goto N'",
        "save": "expected 'save FILE'",
    }
    replies, errors = step(slotlab, *cases, "log", target=WRONG_ORDER, status=2)
    for number, (line, message) in enumerate(zip(errors.splitlines(), cases.values(), strict=True)):
        assert line.startswith(f"slotlab: error: standard input: line {number + 1}: ")
        assert message in line
    assert replies[-1] == ""
    step(slotlab, "help", "quit", "nonsense")


def test_exhausted_event_limit_is_an_error(slotlab, tmp_path):
    path = tmp_path / "scenario.yaml"
    path.write_text(
        "title: t\ncluster: {masters: 3, replicas: 1}\n"
        "servers: {node-timeout-ms: 10}\nnetwork: {heartbeats: ping-pong}\n"
    )
    for command in ["advance 100s", "settle"]:
        slotlab.expect(2, "too many events", "step", path, "--do", f"crash A; {command}")


def test_do(slotlab):
    assert slotlab.output("step", WRONG_ORDER, "--do", "step; undo ;state").count("\n> ") == 3
    slotlab.expect(2, "--do: command 2: unknown command 'blub'", "step", "--do", "PING; blub")


@pytest.mark.parametrize("target", ("textbook:two-phase-commit/3", "nowhere.yaml"))
def test_invalid_scenario(slotlab, target):
    slotlab.expect_error(target, "step", target)


def test_a_terminal_has_history_and_completion(slotlab):
    ours, theirs = pty.openpty()
    streams = {"stdin": theirs, "stdout": theirs, "stderr": theirs}
    env = {**os.environ, "TERM": "xterm"}
    with subprocess.Popen([slotlab.path, "step"], cwd=ROOT, env=env, **streams) as child:

        def read_until(*texts):
            output = b""
            for text in texts:
                while text not in output:
                    output += os.read(ours, 4096)
                output = output.split(text, 1)[1]

        try:
            read_until(b"A> ")
            for keys, reply in [
                (b"CLUS\t KEYS\t bob\n", b"8955"),
                (b"blub\n", b"unknown command"),
                (b"\x1b[A\x1b[A\n", b"8955"),
            ]:
                os.write(ours, keys)
                read_until(reply, b"A> ")
            os.write(ours, b"quit\n")
            assert child.wait(HANG_SECONDS) == 0
        finally:
            child.kill()
    os.close(ours)
    os.close(theirs)


def test_unreadable_input(slotlab, tmp_path, request):
    descriptor = os.open(tmp_path, os.O_RDONLY)
    request.addfinalizer(lambda: os.close(descriptor))
    slotlab.expect(2, "cannot read", "step", RIGHT_ORDER, stdin=descriptor)


def test_the_slots_of_a_tool_are_printed_as_ranges(slotlab, write_file):
    path = write_file(
        "title: t\ncluster: {A: {slots: [0-8191]}, B: {slots: [8192-16383]}, C: {}}\n"
        "operator: {tool: rebalance 7.0, use-empty-masters: true}\n"
    )
    outputs, _ = step(slotlab, "crash C", "settle", "state", "view A", target=path)
    lines = "".join(outputs).splitlines()
    assert max(map(len, lines)) <= 80 and len(lines) < 100
    assert re.search(r"owner of \d+-16383: B\n", outputs[2]) and "8192 to 16383: B" in outputs[3]


def test_a_line_has_several_steps_and_a_crash_can_be_permanent(slotlab):
    lines = 'SET alice "a;b"; GET alice\nhold B any; crash B forever; try restart B; restart B\n'
    result = slotlab.run("step", input=lines)
    assert '"a;b"' in result.stdout.partition("> GET alice")[2]
    assert result.stderr.strip().endswith("line 2: B is permanently down")
    assert result.stderr.count("error") == 1
