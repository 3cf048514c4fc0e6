"""Tests the mutation tool: the mutants of a small program, and how outcomes are counted."""

import json
import pathlib
import subprocess

import mutants
import mutate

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
