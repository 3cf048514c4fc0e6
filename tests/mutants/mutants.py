#!/usr/bin/env python3
"""Measures the mutation score of models/node; see docs/internals/mutation-testing.md.

Exit status: 0 if the whole sample was measured, whatever the score; 1 if reasons.toml is stale;
2 if the measurement failed; 3 if --minutes ran out first.
"""

import argparse
import collections
import concurrent.futures
import json
import math
import os
import pathlib
import queue
import random
import resource
import subprocess
import sys
import time
import tomllib

ROOT = pathlib.Path(__file__).resolve().parents[2]
REASONS = pathlib.Path(__file__).with_name("reasons.toml")
SLOW_UNIT_TESTS = "*FailoverInEachDialect*"  # timed simulations of a whole cluster
KINDS = ("unit tests", "transcripts", "scenarios")
KILLED = tuple(f"killed by {kind}" for kind in KINDS)
OUTCOMES = (*KILLED, "crashed", "timed out", "survived, excused", "survived")


class Runner:
    """A pool of slotlab_mutants processes (runner.cc), and the mutants that each test reaches."""

    def __init__(self, program, jobs):
        self.program = program
        self.coverage = {kind: {} for kind in KINDS}  # kind -> test -> mutant numbers
        self.idle = queue.SimpleQueue()
        for _ in range(jobs):
            self.idle.put(
                subprocess.Popen(
                    [program],
                    cwd=ROOT,
                    text=True,
                    env={**os.environ, "RC_PARAMS": "seed=1"},
                    stdin=subprocess.PIPE,
                    stdout=subprocess.PIPE,
                )
            )

    def close(self):
        while not self.idle.empty():
            self.idle.get().communicate()

    def run(self, number, kind, tests):
        process = self.idle.get()
        try:
            print(
                json.dumps({"mutant": number, "kind": kind, "tests": tests}),
                file=process.stdin,
                flush=True,
            )
            return json.loads(process.stdout.readline())
        finally:
            self.idle.put(process)

    def list_tests(self):
        listing = subprocess.check_output(
            [self.program, "--gtest_list_tests", f"--gtest_filter=-{SLOW_UNIT_TESTS}"], text=True
        )
        suite = ""
        for line in listing.splitlines():
            name = line.split("#")[0].strip()
            if line.startswith(" "):
                yield "unit tests", suite + name
            else:
                suite = name
        for kind, pattern in (
            ("transcripts", "tests/data/transcripts/**/*.json"),
            ("scenarios", "scenarios/**/*.yaml"),
        ):
            for path in sorted(ROOT.glob(pattern)):
                if path.parent.name != "large":
                    yield kind, path.relative_to(ROOT).as_posix()

    def measure_coverage(self, pool):
        """Runs every test on the original code. Omits the scenarios that exceed a limit."""
        tests = list(self.list_tests())
        replies = pool.map(lambda each: self.run(0, each[0], [each[1]]), tests)
        omitted = 0
        for (kind, test), reply in zip(tests, replies):
            if reply["result"] == "passed":
                self.coverage[kind][test] = frozenset(reply["reached"])
            elif kind == "scenarios" and reply["result"] in ("inconclusive", "timed out"):
                omitted += 1
            else:
                raise ValueError(f"{test} {reply['result']} without any mutant")
        print(
            ", ".join(f"{len(self.coverage[kind])} {kind}" for kind in KINDS)
            + f"; {omitted} larger scenarios omitted",
            flush=True,
        )

    def classify(self, number):
        """Returns the outcome of a mutant. The first test that does not pass decides it."""
        for kind, coverage in self.coverage.items():
            tests = sorted(
                (test for test in coverage if number in coverage[test]),
                key=lambda test: len(coverage[test]),
            )  # most specific first
            result = self.run(number, kind, tests)["result"]
            if result != "passed":
                return f"killed by {kind}" if result == "failed" else result
        return "survived"


def read_mutants(build):
    """Returns all mutants, each with its number and a key that does not depend on its line."""
    mutants = json.loads((build / "mutated" / "mutants.json").read_text())
    seen = collections.Counter()
    for number, mutant in enumerate(mutants, 1):
        at = f"{mutant['file'].removeprefix('models/node/')}: {mutant['function']}"
        seen[at, mutant["change"]] += 1
        times = seen[at, mutant["change"]]
        change = mutant["change"] + (f" ({times})" if times > 1 else "")
        mutant.update(
            number=number,
            key=(at, change),
            label=f"{mutant['file']}:{mutant['line']}: {mutant['function']}: {change}",
        )
    return mutants


def wilson_interval(successes, n):
    """Returns the 95 % Wilson score interval of a proportion."""
    z = 1.96
    centre = successes + z * z / 2
    margin = z * math.sqrt(successes * (n - successes) / n + z * z / 4)
    return (centre - margin) / (n + z * z), (centre + margin) / (n + z * z)


def summarize(outcomes):
    killed, n = sum(outcome in KILLED for outcome in outcomes), len(outcomes)
    low, high = wilson_interval(killed, n)
    return "\n".join(
        [
            f"score: {killed} of {n} killed, {100 * killed / n:.1f} % "
            f"(95 % confidence interval: {100 * low:.1f} to {100 * high:.1f} %)",
            *(f"{outcomes.count(outcome):6} {outcome}" for outcome in OUTCOMES),
        ]
    )


def measure(options):
    deadline = time.monotonic() + 60 * options.minutes
    mutants = read_mutants(options.build)
    excused = {
        (each["at"], each["change"])
        for each in tomllib.loads(REASONS.read_text(encoding="utf-8"))["mutant"]
    }
    stale = excused - {mutant["key"] for mutant in mutants}
    sample = [mutant for mutant in mutants if options.only in mutant["label"]]
    random.Random(options.seed).shuffle(sample)
    sample = sample[: options.count]
    if not sample:
        raise ValueError("no mutant is selected; check --only and --count")
    print(f"{len(sample)} of {len(mutants)} mutants, seed {options.seed}", flush=True)

    runner = Runner(options.build.resolve() / "slotlab_mutants", options.jobs)

    def classify(mutant):
        return runner.classify(mutant["number"]) if time.monotonic() < deadline else None

    outcomes = []
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        runner.measure_coverage(pool)
        for mutant, outcome in zip(sample, pool.map(classify, sample)):
            if outcome is None:
                break
            if mutant["key"] in excused and outcome == "survived":
                outcome = "survived, excused"
            if mutant["key"] in excused and outcome in KILLED:
                stale.add(mutant["key"])
            outcomes.append(outcome)
            if outcome not in KILLED:
                print(
                    f"[{len(outcomes)}/{len(sample)}] {outcome}: "
                    f"#{mutant['number']} {mutant['label']}",
                    flush=True,
                )
    runner.close()

    if outcomes:
        print(summarize(outcomes))
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(f"{(usage.ru_utime + usage.ru_stime) / 60:.1f} minutes of CPU time")
    for at, change in sorted(stale):
        print(
            f"reasons.toml: remove this mutant, which is killed or does not exist: {at}: {change}"
        )
    if len(outcomes) < len(sample):
        print(f"inconclusive: time ran out after {len(outcomes)} of {len(sample)} mutants")
        return 3
    return 1 if stale else 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="directory of slotlab_mutants")
    parser.add_argument("--count", type=int, help="sample size (default: all mutants)")
    parser.add_argument("--seed", type=int, default=1, help="seed of the sample")
    parser.add_argument("--only", default="", help="text to match in file, function or change")
    parser.add_argument("--minutes", type=float, default=math.inf, help="wall clock limit")
    parser.add_argument("--jobs", type=int, default=2, help="number of parallel processes")
    try:
        return measure(parser.parse_args())
    except (OSError, ValueError, subprocess.CalledProcessError) as error:
        print(f"mutants.py: error: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
