"""Tests the interactive `slotlab step` command."""

import os
import pty
import re
import subprocess

import pytest

from harness import RIGHT_ORDER, ROOT, WRONG_ORDER

# Unique substrings of the four event labels in the shortest counterexample.
COUNTEREXAMPLE = ["IMPORTING A", "MIGRATING B", "GETKEYSINSLOT", "-> A: CLUSTER SETSLOT 7 NODE B"]


def step(slotlab, *commands, target=WRONG_ORDER):
    """Runs a session with the commands on standard input."""
    return subprocess.run(
        [slotlab.path, "step", str(target)],
        cwd=ROOT,
        text=True,
        input="".join(c + "\n" for c in commands),
        capture_output=True,
        timeout=100,
        check=False,
    )


def split_replies(text):
    """Splits the output into the banner and the reply to each command."""
    parts = [p.partition("\n") for p in ("> \n" + text).split("\n> ")]
    return [parts[0][2]] + [p[2] for p in parts[1:]]


def find_event_number(text, label):
    """Returns the number of the last listed event that matches `label`."""
    for line in reversed(text.splitlines()):
        head, _, rest = line.strip().partition("  ")
        if head.isdigit() and label in rest:
            return head
    raise AssertionError(f"{label} is not enabled in:\n{text}")


class Session:
    """Emulates an interactive session by replaying all commands for each new one."""

    def __init__(self, slotlab):
        self.slotlab = slotlab
        self.commands = []

    def do(self, *commands):
        self.commands += commands
        return split_replies(step(self.slotlab, *self.commands).stdout)[-1]

    def take(self, label):
        listed = split_replies(step(self.slotlab, *self.commands, "list").stdout)[-1]
        return self.do(find_event_number(listed, label))


def play_counterexample(slotlab):
    session = Session(slotlab)
    for text in COUNTEREXAMPLE:
        session.take(text)
    return session


def test_take_selects_events_by_label(slotlab):
    result = step(
        slotlab,
        "take heartbeat",
        "take zebra",
        "take",
        "take A heartbeat to B",
        "take step 1",
        "take SETSLOT MIGRATING",
        "check",
    )
    for text in (
        "line 1: 6 enabled events match 'heartbeat'; add keywords to select one:",
        "line 2: no enabled event matches 'zebra'; use 'why zebra' for the reason",
        "line 3: expected take KEYWORDS",
    ):
        assert text in result.stderr
    replies = split_replies(result.stdout)[1:]
    assert "event 1: A heartbeat to B" in replies[3]
    assert "event 2: operator -> B: CLUSTER SETSLOT 7 IMPORTING A" in replies[4]
    assert "event 3: operator -> A: CLUSTER SETSLOT 7 MIGRATING B" in replies[5]
    assert re.search(r"crashed +false\n", replies[6])  # no explanation follows


def test_banner_lists_enabled_events(slotlab):
    result = step(slotlab)
    assert result.returncode == 0, result.stderr
    assert "Wrong order (source before destination)" in result.stdout
    assert "initial state" in result.stdout
    assert "operator -> B: CLUSTER SETSLOT 7 IMPORTING A   (step 1)" in result.stdout


def test_event_reports_state_changes(slotlab):
    session = Session(slotlab)
    text = session.take("IMPORTING A")
    assert "event 1: operator -> B" in text
    assert "B: importing 7 from A" in text
    assert "(step 2)" in text


def test_property_change_is_reported(slotlab):
    session = play_counterexample(slotlab)
    assert (
        "slot-has-owner is now false: slot 7 has no owner"
        in split_replies(step(slotlab, *session.commands).stdout)[-1]
    )
    assert re.search(r"slot-has-owner +false: slot 7 has no owner", session.do("check"))


def test_back_and_goto(slotlab):
    session = play_counterexample(slotlab)
    assert "event 3" in session.do("back")
    assert "1 event to redo" in session.do("changed")
    assert "event 1" in session.do("back 2")
    assert "event 4" in session.do("goto 4")
    assert "initial state" in session.do("goto 0")
    result = step(slotlab, *session.commands, "goto 5", "back 1")
    assert result.returncode == 2
    assert "the trace has 4 events, expected 0 to 4" in result.stderr
    assert "only 0 events can be undone" in result.stderr


def test_branching_discards_redo_history_but_keeps_bookmarks(slotlab):
    session = play_counterexample(slotlab)
    session.do("mark lost", "back 2")
    text = session.take("operator aborts")
    assert "event 3: operator aborts" in text
    assert "to redo" not in text
    assert "GETKEYSINSLOT" in session.do("go lost", "trace")
    assert "lost   after 4 events" in session.do("marks")


def test_local_views(slotlab):
    session = play_counterexample(slotlab)
    all_views = session.do("view")
    for text in ("A\n", "B\n", "owner of 7: B", "importing 7 from A"):
        assert text in all_views
    assert "owner of 7: B" not in session.do("view B")
    result = step(slotlab, "view D")
    assert result.returncode == 2
    assert "unknown actor 'D'" in result.stderr


def test_why(slotlab):
    assert "too early" in split_replies(step(slotlab, "why B crashes").stdout)[-1]
    assert "B is up, not down" in split_replies(step(slotlab, "why B restarts").stdout)[-1]
    ahead = split_replies(step(slotlab, "why -> A: MIGRATING").stdout)[-1]
    assert '"operator -> A: CLUSTER SETSLOT 7 MIGRATING B" becomes enabled after 1 event' in ahead
    assert (
        "no matching event within" in split_replies(step(slotlab, "why Z explodes").stdout)[-1]
    )
    session = play_counterexample(slotlab)
    session.take("B crashes permanently")
    assert "B is permanently down" in session.do("why B restarts")
    assert "B is permanently down" in session.do("why -> B: NODE")
    assert "exhausted" in session.do("why B crashes")


def test_saved_trace_can_be_replayed_and_stepped(slotlab, tmp_path):
    trace = tmp_path / "loss.trace"
    session = play_counterexample(slotlab)
    assert "saved 4 events" in session.do(f"save {trace}")
    result = slotlab.run("show", trace)
    assert result.returncode == 1, result.stderr
    assert "slot 7 has no owner" in result.stdout
    stepped = step(slotlab, "goto 4", target=trace)
    assert stepped.returncode == 0, stepped.stderr
    assert "(trace loaded: use goto N, with N from 1 to 4)" in stepped.stdout
    assert "event 4: operator -> A" in stepped.stdout


def test_trace_is_replayed_by_identity(slotlab, tmp_path):
    trace = tmp_path / "run.trace"
    step(slotlab, "take step 1", "play random 30", f"save {trace}")
    expected = step(slotlab, "goto 31", "trace", target=trace)
    assert expected.returncode == 0, expected.stderr

    text, count = re.subn(r"(?m)^( +\d+  .*  # ).*", r"\1reworded", trace.read_text())
    assert count == 31
    trace.write_text(text)
    assert step(slotlab, "goto 31", "trace", target=trace).stdout == expected.stdout

    trace.write_text(re.sub("fingerprint.*\n", "", text).replace("IMPORTING A", "IMPORTING C", 1))
    result = step(slotlab, target=trace)
    assert result.returncode == 2
    assert re.search(r"run.trace:\d+:6: event 1 is not enabled", result.stderr)


@pytest.mark.parametrize("driver", ("timed", "random"))
def test_play_is_the_same_for_the_same_seed(slotlab, driver):
    first = step(slotlab, f"play {driver} 40 7", "trace").stdout
    assert first == step(slotlab, f"play {driver} 40 7", "trace").stdout
    assert first != step(slotlab, f"play {driver} 40 8", "trace").stdout
    assert re.search(r"simulated \d+ events?;", first)


def test_invalid_piped_command_exits_2(slotlab):
    for text in (
        "blak",
        "999999",
        "1 2",
        "goto",
        "goto x",
        "play",
        "play timed 0",
        "play wild 3",
        "go nowhere",
        "save",
        "why",
        "list now",
        "back x",
    ):
        result = step(slotlab, text, "list")
        assert result.returncode == 2, text
        assert result.stderr.startswith("slotlab: error: standard input: line 1: ")
        assert "enabled events" in split_replies(result.stdout)[-1]  # the session continues
    assert "did you mean 'back'" in step(slotlab, "bakc").stderr
    assert step(slotlab, "help", "quit", "nonsense").returncode == 0


def test_do(slotlab):
    result = slotlab.run("step", WRONG_ORDER, "--do", "1; back ;list")
    assert result.returncode == 0, result.stderr
    assert result.stdout.count("\n> ") == 3
    wrong = slotlab.run("step", WRONG_ORDER, "--do", "1; blub")
    assert wrong.returncode == 2
    assert "slotlab: error: --do: command 2: unknown command 'blub'" in wrong.stderr
    assert "blub'" not in wrong.stdout


@pytest.mark.parametrize("target", ("textbook:two-phase-commit/3", "nowhere.yaml"))
def test_invalid_scenario(slotlab, target):
    result = step(slotlab, target=target)
    assert result.returncode == 2
    assert result.stdout == ""
    assert result.stderr.startswith("slotlab: error: ")


def test_invalid_terminal_command_does_not_affect_exit_status(slotlab):
    ours, theirs = pty.openpty()
    with subprocess.Popen(
        [slotlab.path, "step", WRONG_ORDER],
        cwd=ROOT,
        stdin=theirs,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
    ) as child:
        os.close(theirs)
        os.write(ours, b"blub\nlist\n\x04")
        output, errors = child.communicate(timeout=60)
        os.close(ours)
    assert child.returncode == 0, errors
    assert b"unknown command 'blub'" in output


def test_unreadable_input(slotlab, tmp_path, request):
    descriptor = os.open(tmp_path, os.O_RDONLY)
    request.addfinalizer(lambda: os.close(descriptor))
    slotlab.expect(2, "cannot read", "step", RIGHT_ORDER, stdin=descriptor)
