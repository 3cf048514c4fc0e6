"""A goal of a level is a fact about the run, and a slip gets a reply that names it."""

import os
import random
import re

import pytest

from harness import SEED
from learn_test import LEVELS, PLAYED, describe, list_claims, play

ATTEMPTS = int(os.environ.get("SLOTLAB_CASES", 60))  # of each kind, in each level
STEP_1 = "B> CLUSTER SETSLOT 749 IMPORTING A"
LOOP = "A> CLUSTER SETSLOT 749 MIGRATING B; A> SET {alice}:new 1"


@pytest.mark.parametrize(
    "number, line, message",
    [
        (1, "STE alice 1", "unknown command 'STE'; did you mean 'SET'?"),
        (0, "STE alice 1", "did you mean 'SET'?"),
        (1, "SETT alice 1", "did you mean 'SET'?"),
        (11, "SETT alice 1", "did you mean 'SET'?"),
        (1, "hlep", "did you mean 'help'?"),
        (1, "hnit", "did you mean 'hint'?"),
        (1, "rest", "did you mean 'reset'?"),
        (1, "crsh B", "'help' lists the commands"),
        (7, "crsh B", "did you mean 'crash'?"),
        (3, "A> CLUSTER SETSLOT 749 IMPORTING A", "step 1 goes to B, not to A"),
        (3, "B> CLUSTER SETSLOT 794 IMPORTING A", "this level moves slot 749, not 794"),
        (3, "B> CLUSTER SETSLOT 749 IMPORTING C", "step 1 needs 'A' instead of 'C'"),
        (3, "A> CLUSTER SETSLOT 749 IMPORTING B", "step 1 goes to B"),
        (3, "B> CLUSTER SETSLOT 749 MIGRATING A", "step 2 goes to A"),
        (3, "MIGRATE B alice", "more arguments. This level accepts: MIGRATE <node> <key> 0 <"),
        (3, "b> cluster setslot 749 node b", "that is step 4, but"),
        (3, "B> CLUSTER SETSLOT 749 NODE A", "step 4 needs 'B' instead of 'A'"),
        (3, 'MIGRATE B "" 0 5000 alice {alice}:cart', "step 3 needs more arguments"),
        (3, "MIGRATE B 0 5000 KEYS alice", "needs more arguments"),
        (11, "A> crash A", "write it without a node"),
        (4, "ASKING B", "ASKING takes no argument"),
        (4, "ASKING GET alice", "ASKING takes no argument"),
        (9, "SET bob 1", "SET needs 'alice' instead of 'bob'"),
        (11, "SET alice x PX 1", "SET must end before 'PX'"),
        (13, "A> CLUSTER MIGRATION IMPORT 749 749", "step 1 goes to B"),
    ],
)
def test_a_slip_is_named(server, number, line, message):
    assert message in server.call("run", level=LEVELS[number], input=line)["error"]["text"]


@pytest.mark.parametrize(
    "line, message",
    [
        ("CLUSTER SETSLOT 749 IMPORTING A", "line 2: begin with the node that gets the command"),
        ("B> CLUSTER NODES until", "line 2: 'until' needs a condition"),
        ("B> CLUSTER NODES untill owner 749 B", "did you mean 'until'?"),
        ("B> CLUSTER BUMPEPOCH x", "line 2: CLUSTER BUMPEPOCH takes no argument"),
        ("A> MIGRATE B alice", "A refuses line 2: ERR wrong number of arguments"),
        ("A> CLUSTER SETSLOT 749 IMPORTING B", "A refuses line 2: ERR I'm already the owner"),
    ],
)
def test_a_slip_in_a_procedure_has_its_line(server, line, message):
    response = server.call("procedure", level=LEVELS[14], text=f"# mine\n{line}")
    assert message in (response.get("reason") or response["error"]["text"])


def test_a_procedure_has_any_case(server):
    text = "\n".join(describe(server, 14)["solution"]).lower().replace("until owner", "UNTIL Owner")
    assert server.call("procedure", level=LEVELS[14], text=text)["status"] == "passed"


@pytest.mark.parametrize(
    "number, script, goals",
    [
        (2, "A> SET alice {alice}", 0),
        (2, 'A> SET {alice}:x 1; A> MGET "alice" "{alice}:x"', 0b110),
        (2, "A> SET {alice}:x 1 XX", 0),
        (3, f"{STEP_1}; A> MIGRATE B alice 0 5000; A> MIGRATE B {{alice}}:cart 0 5000", 0),
        (4, 'B> ASKING; B> GET "alice"', 0b10),
        (4, "B> ASKING; B> MGET alice", 0b10),
        (4, "B> ASKING; B> EXISTS alice", 0),
        (6, f"{LOOP}; B> ASKING; B> PING; B> GET alice", 0b11),
        (6, f"{LOOP}; B> ASKING; B> GET eve", 0b11),
        (6, f"{LOOP}; B> PING; B> ASKING; B> GET alice", 0b111),
    ],
)
def test_a_goal_is_what_has_happened(server, number, script, goals):
    assert play(server, number, script.split("; "))["progress"]["goals"] == goals


@pytest.mark.parametrize("key", ['"{alice}\u00e9"', "'{alice}\"'", "{alice}\\", "b"])
def test_only_the_name_of_a_node_is_respelled(server, key):
    entry = server.call("run", level=LEVELS[0], input=f"a> MIGRATE b {key} 0 5000")
    assert entry["line"] == f"A> MIGRATE B {key} 0 5000"


def test_level_13_says_that_a_write_is_too_early(server):
    assert "too early" in play(server, 13, ["A> SET alice first"])["progress"]["mistake"]


def test_level_6_has_a_hint_after_an_early_write(server):
    lines = LOOP.split("; ")[::-1]
    assert server.call("hint", level=LEVELS[6], lines=lines)["result"] == "found"


def respell(rng, line):
    """Returns a line that means the same."""
    line = rng.choice([line, line.replace("> GET", "> MGET")])
    both = 'A> MIGRATE B "" 0 5000 KEYS alice {alice}:cart'
    line = rng.choice([line, line.replace(both, 'A> MIGRATE B "" 0 90 KEYS {alice}:cart alice')])
    words = []
    for word in line.split():
        is_data = re.search("alice|bob|eve", word) or "> SET" in line and len(words) > 1
        spellings = [word, f'"{word}"'] if is_data else [word, word.lower(), word.swapcase()]
        words.append(rng.choice(spellings))
    return rng.choice([" ", "  "]).join(words)


def attempt(server, number, lines, dialect):
    """Leaves out the lines that the level refuses. Returns the entries up to its solution."""
    session = {"level": LEVELS[number], "dialect": dialect}
    entries = server.call("open", **session)["entries"]
    for line in lines:
        entry = server.call("run", lines=[x["line"] for x in entries[1:]], input=line, **session)
        entries += [entry] if "line" in entry else []
        if entries[-1]["progress"]["solved"]:
            break
    return entries


def find_node(entry, name):
    return next(node for node in entry["cluster"]["nodes"] if node["name"] == name)


def list_values(entry, name):
    return {key: value for key, value, _ in find_node(entry, name)["keys"]}


def list_exchanges(entries):
    return [(answer["line"].upper().replace('"', "").split(), answer["reply"]["text"])
            for entry in entries[1:] for frame in entry["frames"]
            for answer in frame["console_answers"]]


def follows_asking(entries, reply):
    on_b = [(words, text) for words, text in list_exchanges(entries) if words[0] == "B>"]
    return any(words[1] == "ASKING" and reply in text
               for (words, _), (_, text) in zip(on_b, on_b[1:]))


def has_reply(entries, reply):
    return any(reply in text for _, text in list_exchanges(entries))


def can_always_read(entries):
    probes = [probe for entry in entries for probe in entry["cluster"]["probes"]]
    return len(probes) == 2 * len(entries) and all(
        probe["hops"][-1]["reply"]["is_string"] for probe in probes)


def has_lost_a_write(entries, owner):
    was_changed = any(list_values(each, "A").get("alice", "Alice") != "Alice" for each in entries)
    return was_changed and list_values(entries[-1], owner)["alice"] == "Alice"


def has_no_owner(entries):
    return list_claims(entries[-1], 749) == []


def has_taken_the_slot(entries):
    return any("B" in list_claims(entry, 749) for entry in entries)


# What each lesson says of the run. These read the page's picture of it, and not the level's goals.
LESSONS = {
    1: lambda run: all(list_values(run[-1], node) for node in "ABC"),
    2: lambda run: len(list_values(run[-1], "A")) > 1 and has_reply(run, '2) "'),
    3: lambda run: can_always_read(run) and list_claims(run[-1], 749) == ["B"],
    4: lambda run: has_reply(run, "ASK 749") and follows_asking(run, '"Alice"'),
    5: lambda run: has_reply(run, "TRYAGAIN") and follows_asking(run, '2) "'),
    6: lambda run: has_reply(run, "ASK 749") and follows_asking(run, "MOVED 749 A")
    and not find_node(run[-1], "B")["importing"],
    7: lambda run: has_no_owner(run) and not has_taken_the_slot(run) and list_values(run[-1], "B1"),
    8: lambda run: has_no_owner(run) and has_taken_the_slot(run),
    9: lambda run: list_claims(run[-1], 749) == ["B"] and "alice" in list_values(run[-1], "B"),
    10: lambda run: has_no_owner(run) and run[-1]["cluster"]["lost_keys"]["count"] == 2,
    11: lambda run: has_lost_a_write(run, "A1"),
    12: lambda run: [len(list_values(run[-1], x)) for x in list_claims(run[-1], 11879)] == [2],
    13: lambda run: has_lost_a_write(run, "B") and list_claims(run[-1], 749) == ["B"],
    15: lambda run: has_no_owner(run) or run[-1]["cluster"]["lost_keys"]["count"] > 0,
}
HARMLESS = ["PING", "CLUSTER NODES", "cluster keyslot bob", "GET nobody", "DBSIZE"]
DETOURS = ["A> MIGRATE B alice 0 5000", "A> MIGRATE B {alice}:cart 0 5000", "B> PING", "B> ASKING",
           "B> GET alice", "A> SET alice Alice", "A> SET alice {alice}", "settle", "next"]


@pytest.mark.parametrize("number", [*PLAYED, 15])
def test_no_level_is_solved_while_its_lesson_is_false(server, number):
    rng = random.Random(f"{SEED} {number}")
    level, dialect = describe(server, number), "handover-slot-records" if number == 15 else ""
    others = DETOURS + [line for _, line in level["steps"]]
    for _ in range(ATTEMPTS):
        lines = []
        for line in level["solution"]:
            # Any command to B uses up its ASKING.
            lines += [f"C> {rng.choice(HARMLESS)}"] * rng.randrange(2) + [respell(rng, line)]
        run = attempt(server, number, lines, dialect)
        assert run[-1]["progress"]["solved"] and LESSONS[number](run), lines
        for _ in range(rng.randint(1, 3)):
            line = lines.pop(rng.randrange(len(lines))) if rng.randrange(2) else rng.choice(others)
            lines.insert(rng.randint(0, len(lines)), line)
        run = attempt(server, number, lines + level["solution"], dialect)
        assert not run[-1]["progress"]["solved"] or LESSONS[number](run), lines
