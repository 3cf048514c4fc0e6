"""The parts of a report of `check` agree with each other, with its JSON, and with `show`.

--scenarios sets the number of generated questions, and SLOTLAB_SEED their seed.
"""

import json
import math
import re

import pytest

from harness import SEED, flatten, split_report
from questions import generate_failing_question, generate_question

OUTCOMES = ["done", "unfinished", "outage", "data loss"]  # from the best to the worst
STATUSES = {"passed": 0, "failed": 1, "inconclusive": 3}
OTHER_FINDINGS = ("Worse", "Also", "Failure")
# How the question and the story name the fault of an option.
FAULTS = {
    "--crash": ("{} crashes", "{} crashes permanently"),
    "--restart": ("{} crashes and restarts", "{} crashes"),
    "--pause": ("{} stalls", "{} stalls"),
    "--partition": ("{} is cut off", "{} is cut off"),
    "--failover": ("{} fails over", "FAILOVER"),
}


class Reports:
    """The answers to one question in each format. The question names no property."""

    def __init__(self, slotlab, args, directory):
        self.slotlab, self.args, self.path = slotlab, args, directory / "question.yaml"
        self.plain = slotlab.run("check", *args)
        assert self.plain.returncode in STATUSES.values(), (args, self.plain.stderr)
        self.parts = split_report(self.plain.stdout)
        self.answer = self.parts["Answer"]
        self.others = " ".join(self.parts.get(label, "") for label in OTHER_FINDINGS)
        self.path.unlink(missing_ok=True)
        self.json = json.loads(slotlab.run("check", *args, "--json", "--out", self.path).stdout)
        self.examples = self.json["examples"]
        self.told = self.examples[0] if self.examples else None
        self.timed = self.json["timed_runs"]
        self.counts = {name: self.timed.get("outcomes", {}).get(name, {"runs": 0})["runs"]
                       for name in OUTCOMES}


def add_numbers(pattern, text):
    return sum(map(int, re.findall(pattern, text)))


def check_first_word(reports):
    answer, status = reports.json["answer"], reports.json["status"]
    assert reports.answer.startswith(answer + " ")
    assert reports.plain.returncode == STATUSES[status]
    assert (answer == "FAIL") == (status == "failed")
    assert (answer == "FAIL") == any(each["failure"] for each in reports.examples)
    assert ("INCONCLUSIVE" in reports.answer) == (status == "inconclusive")


def check_quiet(reports):
    quiet = reports.slotlab.run("check", *reports.args, "--quiet")
    assert (flatten(quiet.stdout), quiet.returncode) == (reports.answer, reports.plain.returncode)


def check_counts(reports):
    """Each timed run is counted once, under the outcome that the JSON gives it."""
    total, counts, told = reports.timed["runs"], reports.counts, reports.told
    assert sum(counts.values()) == total
    assert set(re.findall(r"(?:all|of|of only) (\d+) (?:timed )?runs?", reports.answer)) <= {
        str(total)}
    answer = re.sub(r"(?:all (\d+)|(\d+) of (?:only )?\d+) runs?", r"\1\2", reports.answer)
    if not told:
        if reports.json["status"] == "passed":
            assert add_numbers(r"done in (\d+)", answer) == counts["done"]
            assert add_numbers(r"unfinished in (\d+)", answer) == counts["unfinished"]
        return
    if told["runs"]:
        assert add_numbers(r"(\d+) loses? data", answer) == counts["data loss"]
        assert add_numbers(r"(\d+) ends? in an outage", answer) == counts["outage"]
    otherwise = reports.parts.get("Otherwise", "")
    done = add_numbers(r"(\d+) (?:timed )?runs? ends? well", otherwise)
    unfinished = add_numbers(r"In (\d+)(?: runs?)?, all keys are served", otherwise)
    others = add_numbers(r"In (\d+) runs? \(--seed", reports.others)
    assert done == counts["done"]
    assert told["runs"] + others + unfinished + done == total
    for name in ("outage", "data loss"):
        listed = [each["runs"] for each in reports.examples if each["outcome"] == name]
        assert sum(listed) == counts[name]


def check_seeds(reports):
    """A counted run is told if one fails, and each seed repeats its outcome."""
    if reports.timed.get("failed", {"runs": 0})["runs"]:
        assert reports.told["source"] == "timed-run" and reports.told["runs"] > 0
    timed = [each for each in reports.examples if each["seed"] is not None]
    seeds = re.findall(r"--seed (\d+)", reports.plain.stdout.replace("\n" + 11 * " ", " "))
    assert seeds == [str(each["seed"]) for each in timed]
    for each in timed:
        shown = reports.slotlab.run("show", reports.path, "--seed", each["seed"], "--json")
        outcome = json.loads(shown.stdout)["outcome"]
        assert outcome.endswith(each["damage"])
        assert outcome.startswith(each["outcome"]) or each["outcome"] == "unfinished"
        assert shown.returncode == each["failure"]


def check_story(reports):
    told, story = reports.told, reports.parts.get("Story", "")
    assert bool(told) == bool(story)
    if not told:
        return
    times = [line["at_us"] for line in told["story"]]
    assert None not in times and times == sorted(times)
    assert re.search(".*".join(re.escape(line["text"]) for line in told["story"]), story)
    units = {"ms": 1e3, "s": 1e6}
    printed = re.findall(r"(?m)^ +([\d.]+) (ms|s)  ", reports.plain.stdout)
    assert printed
    for number, unit in printed:
        assert any(float(number) * units[unit] == pytest.approx(time, 0.06, 60) for time in times)


def check_faults(reports):
    """The question is restated with its fault, and the run has that or says that it has not."""
    question = reports.json["question"]
    if reports.json["answer"] != "INCONCLUSIVE":
        assert question[1:] in reports.answer
    for option, node in zip(reports.args, reports.args[1:]):
        if option not in FAULTS or node == "none":
            continue
        asked, occurs = (phrase.format(node) for phrase in FAULTS[option])
        assert asked in question
        if reports.told and (reports.told["runs"] or "even without" not in reports.answer):
            assert occurs in reports.parts["Story"]


def check_worst_outcome(reports):
    """The text has each finding, and its first paragraph the worst outcome of any run."""
    for each in reports.examples:
        assert each["damage"][1:] in reports.answer + reports.others
    found = [name for name, count in reports.counts.items() if count]
    found += [*reports.json["counterexamples"], *(each["outcome"] for each in reports.examples)]
    worst = max(found, key=OUTCOMES.index, default="done")
    if OUTCOMES.index(worst) >= OUTCOMES.index("outage"):
        assert worst in [each["outcome"] for each in reports.examples]
        words = "an outage" if worst == "outage" else r"data loss|(?<!None )\bloses? |(is|are) lost"
        assert re.search(words, reports.answer, re.IGNORECASE)
        assert "ends in an outage or loses data" not in reports.answer
    if "None loses data" in reports.answer:
        assert worst == "outage" and reports.counts["outage"] > 0
        dropped = reports.timed["extent"]["writes_unreplicated"]["runs"]
        assert bool(dropped) == ("None loses data, apart from" in reports.answer)
    is_worse = reports.told and OUTCOMES.index(worst) > OUTCOMES.index(reports.told["outcome"])
    assert ("Worse" in reports.parts) == bool(is_worse)


def check_needs(reports):
    """A failure that only the search has found says what it needs. It may leave races to
    --verbose, and then says how many."""
    for each in reports.examples:
        assert each["source"] != "search" or each["needs"] is not None or not each["failure"]
    if reports.told and reports.told["source"] == "search" and reports.told["failure"]:
        needs, text = reports.told["needs"], reports.parts["Needs"]
        shown = len(needs) - add_numbers(r"--verbose has (\d+) more races", text)
        assert all(need["text"] in text for need in needs[:shown])
        if omitted := needs[shown:]:
            races = [need["kind"] for need in needs[:shown]].count("race")
            assert text.count("A race:") == races > 0
            verbose = flatten(reports.slotlab.run("check", *reports.args, "--verbose").stdout)
            assert all(need["kind"] == "race" and need["text"] in verbose for need in omitted)
    else:
        assert "Needs" not in reports.parts


def check_coverage(reports):
    answer = reports.json["answer"]
    assert ("Proof" in reports.parts) == (answer == "PASS")
    is_clear = reports.json["status"] == "passed"
    assert ("Not proof" in reports.parts) == (is_clear and answer != "PASS")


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
    advised = re.search("Use " + counts, reports.parts.get("Avoid", ""))
    assert bool(advised) == any(each["safer"] for each in alternatives)
    if advised:
        few, runs, many, own_runs = map(int, advised.groups())
        assert compute_p_value(few, runs, many, own_runs) < 0.025 and own_runs == total
        assert many in list_damage_counts(reports.timed["outcomes"])
    if "are safer" in reports.parts.get("Compared", ""):
        assert any(each["documented_steps"] and each["riskier"] for each in alternatives)


CHECKS = (check_first_word, check_quiet, check_counts, check_seeds, check_story, check_faults,
          check_worst_outcome, check_needs, check_coverage, check_comparisons)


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
