"""Tests the mutation tool: the mutants of a small program, and how outcomes are counted."""

import json
import pathlib
import subprocess
import types

import mutants
import mutate
import pytest

HERE = pathlib.Path(__file__).parent
PROGRAM = """
#include <string>
int greatest(int a, int b) {
  if (a > b) return a;
  return b;
}
int count(const std::string& text) {
  int n = 0;
  static_assert(sizeof n > 1);
  for (char each : text) {
    if (each != 'x' && !text.empty()) n += 1;
  }
  return n;
}
std::string format_timer_step(int n) { return n > 1 ? "timers" : "timer"; }
int main(int argc, char**) {
  if (std::string("b") < std::string("a")) return 1;  // a comparison through operator<=>
  if (argc == 0 || !(argc != 0 && argc > 0)) return 1;  // uses each helper for comparisons with 0
  return greatest(1, 2) + greatest(2, 1) + count("axb") == 6 ? 0 : 1;
}
"""
KILLED = {
    "greatest: a > b becomes true": True,
    "greatest: a > b becomes false": True,
    "greatest: a > b becomes a >= b": False,  # equivalent
    "count: each != 'x' becomes true": True,
    "count: each != 'x' becomes false": True,
    "count: !text.empty() becomes true": False,  # equivalent
    "count: n += 1; is deleted": True,
}


def test_each_number_selects_its_mutant(tmp_path):
    root = tmp_path
    (root / "small.cc").write_text(PROGRAM)
    mutate.mutate(root, ["small.cc"], root / "mutated")
    program = root / "small"
    subprocess.run(
        [
            "g++",
            "-std=c++20",
            "-include",
            HERE / "mutation.h",
            "-o",
            program,
            root / "mutated" / "small.cc",
        ],
        check=True,
    )
    assert subprocess.run([program]).returncode == 0
    found = {}
    for number, mutant in enumerate(json.loads((root / "mutated" / "mutants.json").read_text()), 1):
        if mutant["function"] != "main":
            status = subprocess.run([program], env={"SLOTLAB_MUTANT": str(number)})
            found[f"{mutant['function']}: {mutant['change']}"] = status.returncode != 0
    assert found == KILLED
    branches = json.loads((root / "mutated" / "branches.json").read_text())
    assert [each["change"] for each in branches if each["function"] == "greatest"] == [
        "is called",
        "a > b is false",
        "a > b is true",
    ]


def test_crashes_timeouts_and_survivors_are_not_kills():
    outcomes = [
        "killed by unit tests",
        "killed by transcripts",
        "crashed",
        "timed out",
        "survived, excused",
    ]
    assert "score: 2 of 5 killed, 40.0 %" in mutants.summarize(outcomes)


def test_interval_matches_the_published_one():
    # Newcombe, Statistics in Medicine 17 (1998), 857-872: the score method for 81 of 263.
    low, high = mutants.wilson_interval(81, 263)
    assert (round(low, 4), round(high, 4)) == (0.2553, 0.3662)


def replay(status, actions=0, event=0):
    result = {"status": status, "actions": list(range(actions)), "event": event}
    return {"result": "passed", "replay": result}


def classify_runs(mutated, original=None, *, truncated=None, number=1, run_hash=8, count=1):
    """Classifies a mutant on `count` runs with the hash 7 that reach mutant 1.

    `mutated` and `original` are the replies to the replays with and without the mutant.
    `truncated` replaces `mutated` for the run up to the divergence.
    """

    def run_replay(selected, test, server=None, actions=None):
        if server is None:
            return {"result": "passed", "replay": {"hash": run_hash}}
        if actions is None:
            return mutated
        assert actions == mutated["replay"]["actions"][: mutated["replay"]["event"]]
        return (truncated or mutated) if selected else original

    runner = mutants.SuiteRunner(None, types.SimpleNamespace(jobs=0, replays=2))
    runner.runs = [({}, "server", 7, {1})] * count
    runner.replay = run_replay
    return runner.classify(number)


@pytest.mark.parametrize(
    ("event", "original", "outcome"),
    [
        (10, replay("confirmed", 10), "killed by replays"),
        (10, replay("confirmed", 9), "killed by replays"),  # only the mutant allows event 10
        (10, replay("confirmed", 8), "inconclusive"),  # the original cannot get that far
        (10, replay("diverged", 10), "survived"),
        (10, replay("diverged", 9), "survived"),
        (10, replay("inconclusive", 10), "inconclusive"),
        (10, {"result": "timed out"}, "inconclusive"),
        (82, replay("confirmed", 80), "killed by replays"),  # a postponed comparison
        (82, replay("confirmed", 79), "inconclusive"),
    ],
)
def test_a_divergence_kills_only_if_the_original_code_agrees(event, original, outcome):
    assert classify_runs(replay("diverged", 80, event), original) == outcome


def test_a_divergence_that_needs_later_events_does_not_kill():
    agrees = replay("confirmed", 10)
    assert classify_runs(replay("diverged", 80, 10), agrees, truncated=agrees) == "inconclusive"


def test_runs_without_a_divergence_do_not_kill():
    assert classify_runs(None, number=2) == "not reached"
    assert classify_runs(None, run_hash=7) == "changed no run"
    assert classify_runs(replay("confirmed"), count=2) == "survived"
    assert classify_runs(replay("confirmed"), count=3) == "replay limit reached"
    assert classify_runs(replay("inconclusive")) == "inconclusive"
    assert classify_runs({"result": "crashed"}) == "crashed"


def test_a_transcript_of_the_suite_is_found():
    path = mutants.locate_transcript("transcript/meet").partition("/")[2]
    assert (mutants.ROOT / path).is_file()


def test_only_a_detected_or_excused_mutant_is_explained():
    explained = ["killed by scenarios", "crashed", "timed out", mutants.EXCUSED]
    others = ["survived", "inconclusive", "not reached", "replay limit reached"]
    assert [mutants.measure_unexplained(each) for each in (explained, others)] == [0, 100]
