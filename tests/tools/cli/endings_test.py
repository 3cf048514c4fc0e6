"""The text, the JSON and the page of `check` have the same endings, and each example is a run.

--scenarios sets the number of generated questions, and SLOTLAB_SEED their seed.
"""

import json
import math
import pathlib
import re

import pytest

from harness import SEED, flatten, split_report
from questions import generate_failing_question, generate_question

OUTCOMES = ["done", "unfinished", "outage", "data loss"]  # from the best to the worst
STATUSES = {"passed": 0, "failed": 1, "inconclusive": 3}
# The words of a story for each kind of event that is a fault or its end, as a trace names it.
FAULT_WORDS = {"crash": "crash", "restart": "restart", "pause": "stall", "resume": "resum",
               "partition": "cut off", "heal": "heal", "abort": "stops"}


class Reports:
    """The answers to one question in each format. The question names no property."""

    def __init__(self, slotlab, args, directory):
        self.slotlab, self.args, self.path = slotlab, args, directory / "question.yaml"
        self.trace = directory / "example.trace"
        self.plain = slotlab.run("check", *args)
        assert self.plain.returncode in STATUSES.values(), (args, self.plain.stderr)
        self.parts = split_report(self.plain.stdout)
        self.answer = self.parts["Answer"]
        self.path.unlink(missing_ok=True)
        # Without a PATH, no browser starts.
        other = slotlab.run("check", *args, "--json", "--out", self.path, "--open",
                            env={"TMPDIR": str(directory), "PATH": ""})
        self.json = json.loads(other.stdout)
        page = pathlib.Path(re.search(r"open (\S+) in one", other.stderr)[1]).read_text()
        self.page = json.loads(re.search(r'id="data">(.*?)</script>', page)[1])
        self.endings = self.json["endings"]
        self.told = next((each for each in self.endings if each["name"] == self.json["told"]), None)
        self.timed = self.json["timed_runs"]


def check_first_word(reports):
    answer, status = reports.json["answer"], reports.json["status"]
    assert reports.answer.startswith(answer + " ")
    headline = reports.json["headline"]  # An answer without any result has only its reason.
    assert headline in reports.answer if headline else answer == "INCONCLUSIVE"
    assert reports.plain.returncode == STATUSES[status]
    assert (answer == "FAIL") == (status == "failed")
    assert (answer == "FAIL") == any(each["failure"] for each in reports.endings)
    assert ("INCONCLUSIVE" in reports.answer) == (status == "inconclusive")
    assert ("Proof" in reports.parts) == (answer == "PASS")
    assert ("Not proof" in reports.parts) == (status == "passed" and answer != "PASS")
    quiet = reports.slotlab.run("check", *reports.args, "--quiet")
    assert (flatten(quiet.stdout), quiet.returncode) == (reports.answer, reports.plain.returncode)


def check_counts(reports):
    """The rows add up to the runs, which `timed_runs` counts one by one."""
    assert sum(each["runs"] for each in reports.endings) == reports.timed["runs"]
    for name, outcome in reports.timed.get("outcomes", {}).items():
        rows = [each for each in reports.endings if each["outcome"] == name]
        assert sum(each["runs"] for each in rows) == outcome["runs"]
        if outcome["runs"] and name in OUTCOMES[2:]:
            assert re.search(rf"(?i){name} in (all )?{outcome['runs']}\b", reports.json["headline"])
    failed = sum(each["runs"] for each in reports.endings if each["failure"])
    assert failed == reports.timed.get("failed", {"runs": 0})["runs"]
    assert not failed or reports.told["runs"] > 0


def check_views(reports):
    rows = reports.page["answer"]["table"]
    cells = [cell for row in rows for cell in row["cells"]]
    assert flatten(" ".join(cells)) == reports.parts.get("Table", "")
    own = [row for row in rows if row["ending"]]
    assert [row["ending"] for row in own] == [each["name"] for each in reports.endings]
    for row, ending in zip(own, reports.endings):
        *counts, outcome, failure, text = row["cells"]
        expected = ["rare" if ending["rare"] else str(ending["runs"])] * (reports.timed["runs"] > 0)
        assert [count.strip() for count in counts[:1]] == expected
        assert (outcome, failure == "yes") == (ending["outcome"], ending["failure"])
        assert len(counts) > 1 or text == ending["text"]  # Another column widens the ranges.
        story = [line["text"] for line in ending["example"]["story"]]
        run = reports.page["runs"][ending["name"]]
        assert [line["text"] for line in run["run"]["causes"]] == story
        assert ending["example"]["source"] == "search" or len(run["opened"]["entries"]) <= 201
    findings = {each["ending"] for each in reports.json["findings"]}
    assert findings == {each["name"] for each in reports.endings if each["violated"]}
    violated = {each["name"] for each in reports.json["properties"]
                if each["verdict"] == "violated"}
    assert violated == {name for each in reports.endings if each["failure"]
                        for name in each["violated"]}


def check_told_story(reports):
    assert bool(reports.told) == ("Story" in reports.parts)
    if reports.told:
        assert reports.page["ending"] == reports.told["name"]
        lines = [re.escape(line["text"]) for line in reports.told["example"]["story"]]
        assert re.search(".*".join(lines), reports.parts["Story"])


def replay_example(reports, ending):
    """Saves and replays the run of an ending. Returns the text of its trace."""
    reports.trace.unlink(missing_ok=True)
    example = ending["example"]
    if example["source"] == "timed-run":
        command = ("show", reports.path, "--seed", example["seed"])
    else:
        command = ("check", *reports.args, "--ending", ending["name"], "--quiet")
    reports.slotlab.run(*command, "--trace", reports.trace)
    shown = reports.slotlab.run("show", reports.trace)
    if example["source"] == "timed-run":
        assert shown.returncode == ending["failure"]
        assert re.search(rf"(?m)^setting ending: {ending['outcome']}$", reports.trace.read_text())
    if ending["failure"]:
        assert example["damage"][1:] in flatten(shown.stdout)
    return shown.stdout


def check_examples(reports):
    """Each replays to the end of its row, and its story has all its faults and refused steps."""
    for ending in reports.endings:
        example = ending["example"]
        shown = replay_example(reports, ending)
        *lines, end = example["story"]
        assert end["kind"] == "end" and example["extent"]["outcome"] == ending["outcome"]
        times = [line["at_us"] for line in lines]
        assert None not in times and times == sorted(times)
        faults = " ".join(line["text"] for line in lines if line["kind"] == "fault")
        events = re.findall(r"(?m)^ +\d+ +(?:\S+ ?ms +)?(?:control: )?([a-z]+) ",
                            reports.trace.read_text())
        assert all(FAULT_WORDS[kind] in faults for kind in events if kind in FAULT_WORDS)
        refusals = " ".join(line["text"] for line in lines if line["kind"] == "refusal")
        for error in re.findall(r"(?:operator <- \w+|reply to operator): -(.*)", shown):
            assert error in refusals
        # The last frame of the page has the owners that the story ends with.
        entries = reports.page["runs"][ending["name"]]["opened"]["entries"]
        nodes = [each["cluster"] for each in entries if "cluster" in each][-1]["nodes"]
        owners = [node["name"] for node in nodes if node["status"] == "up" and any(
            first <= 7 <= last and owner == node["name"] for first, last, owner in node["owners"])]
        assert owners == example["owners"]


def compute_p_value(few, runs, many, other_runs):
    """Returns the chance of so uneven a split of equal shares. SOURCE: Fisher's exact test."""
    ways = (math.comb(runs, k) * math.comb(other_runs, few + many - k) for k in range(few + 1))
    return sum(ways) / math.comb(runs + other_runs, few + many)


def list_damage_counts(outcomes):
    lost, down = outcomes["data loss"]["runs"], outcomes["outage"]["runs"]
    return [lost, lost + down, sum(each["failed"] for each in outcomes.values())]


def check_comparisons(reports):
    """Something is called safer only if its count is lower beyond chance."""
    alternatives, total = reports.json.get("alternatives", []), reports.timed["runs"]
    for each in alternatives:
        if not each["safer"] and not each["riskier"]:
            continue
        pairs = zip(*map(list_damage_counts, (each["outcomes"], reports.timed["outcomes"])))
        assert min(compute_p_value(other, each["runs"], own, total) if each["safer"]
                   else compute_p_value(own, total, other, each["runs"])
                   for other, own in pairs) < 0.025
    counts = r"[^.]* in (\d+) of (\d+) runs, against (\d+) of (\d+)"
    advised = re.search("Use " + counts, reports.parts.get("Prevent", ""))
    assert bool(advised) == any(each["safer"] for each in alternatives)
    if advised:
        few, runs, many, own_runs = map(int, advised.groups())
        assert compute_p_value(few, runs, many, own_runs) < 0.025 and own_runs == total
        assert many in list_damage_counts(reports.timed["outcomes"])
    if "have less damage" in reports.parts.get("Compared", ""):
        assert any(each["documented_steps"] and each["riskier"] for each in alternatives)


CHECKS = (check_first_word, check_counts, check_views, check_told_story, check_examples,
          check_comparisons)


def list_disagreements(slotlab, args, directory):
    reports, found = Reports(slotlab, list(map(str, args)), directory), []
    for check in CHECKS:
        try:
            check(reports)
        except AssertionError as error:
            found.append(f"{check.__name__}: {error}")
    return [f"check {' '.join(reports.args)}", *found, reports.plain.stdout] if found else []


@pytest.mark.parametrize("question", (
    "--crash B --delays 0",  # several outcomes, and a safer method
    "--crash B --between 4,5 --delays 1 --runs 2 --max-states 30k",  # a run of the search
    "--restart A --between 1,2 --dialect valkey-9 --delays 1",  # one with many races
    "--abort --delays 0",
    "--crash A --replicas 0 --delays 0",
    "--crash C --max-depth 2",
))
def test_parts_of_each_kind_of_report_agree(slotlab, tmp_path, question):
    args = ["--masters", 3, *question.split(), *["--runs", 20] * ("--runs" not in question)]
    found = list_disagreements(slotlab, args, tmp_path)
    assert not found, "\n".join(found)


def test_parts_of_generated_reports_agree(slotlab, pytestconfig, tmp_path):
    found = []
    for seed in range(SEED, SEED + (pytestconfig.getoption("scenarios") or 4)):
        if seed % 2:
            args = generate_failing_question(seed)
        else:
            dialect, args = generate_question(seed, tmp_path, masters=(None, 3, 4, 12))
            args += ["--dialect", dialect, "--delays", seed // 2 % 2]
        found += list_disagreements(slotlab, [*args, "--runs", 20], tmp_path)
    assert not found, "\n".join(found)


def test_story_tells_the_warning_of_the_manual(slotlab):
    """SOURCE: the documentation of CLUSTER SETSLOT, on the order of steps 4 and 5."""
    args = "--order 1,2,3,5,4,6 --crash B --between 5,4 --runs 20 --delays 0".split()
    story = split_report(slotlab.output("check", *args, status=1))["Story"]
    assert re.search("Step 5: A gives slot 7 to B.* B crashes.* B1 is promoted.* No running master "
                     "claims slot 7", story) and "During" not in story
    slotlab.expect_error("expected outage", "check", *args, "--ending", "done")
    slotlab.expect_error("data-loss", "check", "--ending", "2")


def test_story_says_that_a_name_is_that_of_an_operator(slotlab):
    story = " ".join(slotlab.output("check", "findings/moves-both-ways", "--no-frequency").split())
    assert "Step 'forward 1' of the operator 'there'" in story
    assert "The operator 'there' stops" in story


def test_story_names_the_nodes_that_crash_together(slotlab):
    story = split_report(slotlab.output("check", "--crash", "B+B1", "--no-frequency"))["Story"]
    assert "B and B1 crash permanently" in story
