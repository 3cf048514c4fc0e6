"""Checks the tutorial's diagram of the SETSLOT state machine against the model."""

import itertools
import re
import xml.etree.ElementTree as xml

import pytest

from harness import ROOT

DIAGRAM = xml.parse(ROOT / "docs/images/slot-states.svg")
CLUSTER = """title: t
cluster: {A: {slots: [0-5460]}, B: {slots: [5461-10922]}, C: {slots: [10923-16383]}}
"""
COMMANDS = ["IMPORTING other", "MIGRATING other", "STABLE", "NODE itself", "NODE other"]
IMPORT, MIGRATE = "B> CLUSTER SETSLOT 749 IMPORTING A", "A> CLUSTER SETSLOT 749 MIGRATING B"
KEY_ON_A, KEY_ON_B = ["A> SET alice 1"], ["A> SET alice 1", "A> MIGRATE B alice 0 5000"]
# The node in each state, the commands that put it there, and those that first give it a key.
STATES = {
    "owner": ("A", [], KEY_ON_A),
    "migrating": ("A", [MIGRATE], KEY_ON_A),
    "not the owner": ("B", ["B> CLUSTER SETSLOT 749 STABLE"], [IMPORT, *KEY_ON_B]),
    "importing": ("B", [IMPORT], [IMPORT, *KEY_ON_B]),
}


def find_all(parent, tag, kind=""):
    return [each for each in parent.iterfind(f".//{{*}}{tag}") if kind in each.get("class", "")]


def find_state(x, y):
    """Returns the name in the box that has this point."""
    for state in find_all(DIAGRAM, "g", "state"):
        (box,) = find_all(state, "rect")
        left, top, width, height = (int(box.get(key)) for key in ("x", "y", "width", "height"))
        if left <= x <= left + width and top <= y <= top + height:
            return find_all(state, "text", "name")[0].text
    raise AssertionError(f"no box is at {x}, {y}")


def list_cases(state, label):
    """Returns (state, command, whether the node has keys) for each case that a label covers."""
    text = " ".join("".join(label.itertext()).split())
    pattern = r"(?:refuses )?([\w ]+?)(?:, (\w+) keys)?(?: \(step \d\))?"
    command, keys = re.fullmatch(pattern, text).groups()
    assert command in COMMANDS
    choices = {"with": [True], "without": [False], None: [True, False]}[keys]
    return [(state, command, has_keys) for has_keys in choices]


def read_diagram():
    """Returns the next state of each case that the diagram shows, or "refused"."""
    results = {}
    for arrow in find_all(DIAGRAM, "g", "arrow"):
        x1, y1, x2, y2 = map(int, re.findall(r"\d+", find_all(arrow, "path")[0].get("d")))
        for label in find_all(arrow, "text"):
            results |= dict.fromkeys(list_cases(find_state(x1, y1), label), find_state(x2, y2))
    for label in find_all(DIAGRAM, "text", "refusal"):
        state = find_state(int(label.get("x")), int(label.get("y")))
        results |= dict.fromkeys(list_cases(state, label), "refused")
    return results


def read_state(nodes):
    (line,) = re.findall(r"myself,master.*", nodes)
    if "[749->-" in line or "[749-<-" in line:
        return "migrating" if "[749->-" in line else "importing"
    ranges = re.findall(r" (\d+)(?:-(\d+))?", line.split("connected")[1])
    owns = any(int(first) <= 749 <= int(last or first) for first, last in ranges)
    return "owner" if owns else "not the owner"


@pytest.mark.parametrize("dialect", ["redis-8", "valkey-9"])
def test_each_command_in_each_state_does_what_the_diagram_says(slotlab, write_file, dialect):
    """A command for which a state has no arrow or refusal leaves the state as it is."""
    path, diagram = write_file(CLUSTER), read_diagram()
    for state, command, has_keys in itertools.product(STATES, COMMANDS, (False, True)):
        node, enter_state, add_key = STATES[state]
        other = "B" if node == "A" else "A"
        setslot = "CLUSTER SETSLOT 749 " + command.replace("itself", node).replace("other", other)
        lines = [*add_key * has_keys, *enter_state]
        lines += [f"{node}> {each}" for each in ("CLUSTER NODES", setslot, "CLUSTER NODES")]
        output = slotlab.output("step", path, "--dialect", dialect, "--do", "; ".join(lines))
        *setup, before, reply, after = output.split("\n> ")
        assert "(error)" not in "".join(setup) and read_state(before) == state
        result = "refused" if "(error)" in reply else read_state(after)
        assert result == diagram.get((state, command, has_keys), state), (state, command, has_keys)


# SOURCE: CLUSTER NODES on Redis 8.8.0 and Valkey 9.1.0, 50 ms after step 4.
@pytest.mark.parametrize(
    "dialect, state", [("redis-8", "migrating"), ("valkey-9", "not the owner")])
def test_the_source_gives_up_the_slot_before_step_5(slotlab, write_file, dialect, state):
    lines = [IMPORT, MIGRATE, "B> CLUSTER SETSLOT 749 NODE B", "settle"]
    lines += ["A> CLUSTER NODES", "A> GET alice"]
    args = ("step", write_file(CLUSTER), "--dialect", dialect, "--do", "; ".join(lines))
    *_, nodes, reply = slotlab.output(*args).split("\n> ")
    assert read_state(nodes) == state and "MOVED 749" in reply
