"""Tests that the table of `crash-points` says what `check` says, and can be read."""

import json
import random
import re
import shlex

import pytest

from harness import HANG_SECONDS, SEED

KINDS = ["done", "unfinished", "outage", "data loss"]
STATUSES = {"passed": 0, "failed": 1, "inconclusive": 3}
WRONG_ORDER = ("--order", "1,2,3,5,4,6")
QUICK = ("--delays", 0, "--no-frequency")


def assert_equals_check(slotlab, cell):
    """Runs the command of a cell, and finds each outcome of either in the other."""
    report = slotlab.json(*shlex.split(cell["command"])[1:], status=STATUSES[cell["status"]])
    assert (cell["answer"], cell["timed_runs"]) == (report["answer"], report["timed_runs"])
    counts = {kind: report["timed_runs"]["outcomes"][kind]["runs"] for kind in KINDS}
    usual = max(reversed(KINDS), key=counts.get)
    assert [(each["name"], each["runs"]) for each in cell["endings"]] == [
        (each["name"], each["runs"]) for each in report["endings"]]
    worst = max((each["outcome"] for each in report["endings"]), key=KINDS.index)
    counts["no owner"] = report["timed_runs"]["extent"]["slots_without_owner"]["runs"]
    ends = {line["end"]: line["runs"] for line in cell["lines"] if line["end"]}
    assert ends.items() <= counts.items(), cell
    assert ("no owner" in ends) == any(
        each["example"]["extent"]["slots_without_owner"] for each in report["endings"]), cell
    kinds = [end.replace("no owner", "outage") for end in ends]
    assert (kinds[0], max(kinds, key=KINDS.index)) == (usual, worst), cell
    for line in cell["lines"]:
        assert line["text"].startswith("rarely") == (line["runs"] == 0), cell


@pytest.mark.long
@pytest.mark.no_sanitize
def test_cells_are_the_answers_of_their_commands(slotlab):
    args = ("crash-points", "--process", "B", *WRONG_ORDER, "--delays", 0, "--runs", 20)
    for cell in slotlab.json(*args, status=1)["cells"]:
        assert_equals_check(slotlab, cell)


@pytest.mark.parametrize("args", [(), ("--dialect", "valkey-9"), ("--atomic",), WRONG_ORDER])
def test_whole_table(slotlab, args):
    text = slotlab.run("crash-points", *args, timeout=3 * HANG_SECONDS).stdout
    height = 56 if args == WRONG_ORDER else 55  # Its example command takes two lines.
    height += 1 + 2 * text.count("rarely ")  # A rare outcome and what it needs can take two lines.
    assert len(text.splitlines()) <= height and max(map(len, text.splitlines())) <= 80
    assert "not fully checked" not in text
    output = slotlab.run("crash-points", *args, "--json", timeout=3 * HANG_SECONDS).stdout
    for cell in random.Random(SEED).sample(json.loads(output)["cells"], 6):
        assert_equals_check(slotlab, cell)


@pytest.mark.no_sanitize
@pytest.mark.long
def test_another_outage_does_not_hide_a_slot_without_an_owner(slotlab):
    """B is a replica after its failover, so it refuses step 4. A has then given the slot up."""
    args = ("check", *WRONG_ORDER, "--failover", "B", "--between", "2,3", "--masters", 3)
    endings = slotlab.json(*args, "--delays", 1, "--runs", 10, status=1)["endings"]
    outages = {(each["runs"] == 0, "has no owner" in each["text"])
               for each in endings if each["outcome"] == "outage"}
    assert outages == {(False, False), (True, True)}


def test_a_step_for_many_masters_has_one_row(slotlab):
    text = slotlab.output("crash-points", "--masters", 6, "--process", "operator", *QUICK)
    assert re.search("between 5 and 6 +6. SETSLOT NODE on 4 nodes", text)
    assert text.count("\nbetween") == 6


@pytest.mark.no_sanitize
def test_atomic_migration_has_a_source_and_a_destination(slotlab):
    text = slotlab.run("crash-points", "--atomic", "--slots", 6000, "--replicas", 0, *QUICK).stdout
    assert "\nB, the source " in text and "\nA, the destination " in text
    assert re.search(r"\nOthers, at any time .*\nC .*no owner", text)


@pytest.mark.no_sanitize
@pytest.mark.long
def test_the_table_explains_rarely_where_it_has_that_word(slotlab):
    def run(process):
        args = ("crash-points", "--process", process, "--delays", 0, "--runs", 20)
        return slotlab.run(*args).stdout.split("Each cell has")

    table, note = run("A")
    assert "rarely" in table and '"rarely" marks what only the search' in " ".join(note.split())
    assert "rarely" not in "".join(run("operator"))


def test_few_runs_give_no_percentage(slotlab):
    args = ("crash-points", "--process", "operator", *WRONG_ORDER, "--delays", 0, "--runs", 2)
    assert re.search("between 5 and 4 .* no owner 2 of 2", slotlab.output(*args, status=1))


def test_a_failure_without_a_fault_is_not_blamed_on_one(slotlab):
    args = ("crash-points", "--process", "operator", "--order", "1,2,4,6", *QUICK)
    assert slotlab.output(*args, status=1).startswith("FAIL  The procedure can fail even without")


def test_a_cell_that_was_not_checked_says_so(slotlab):
    text = slotlab.output("crash-points", "--max-time", "1ms", status=3)
    assert text.startswith("INCONCLUSIVE  57 of 57 cells are not fully checked")
    assert "done" not in text


@pytest.mark.long
@pytest.mark.no_sanitize
def test_methods_are_ranked_only_on_request(slotlab):
    args = ("crash-points", "--methods", "--delays", 0, "--runs", 2, "--masters", 3)
    text = slotlab.output(*args, status=1)
    assert len(re.findall(r"(?m)^[a-z ]+, (?:Redis 8|Valkey 9) ", text)) == 5
    assert "rank" not in text and "while that method is running" in text
    assert "time at risk" in slotlab.output(*args, "--verbose", status=1).removeprefix(text)
