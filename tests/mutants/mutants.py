#!/usr/bin/env python3
"""Measures the mutation score of models/node; see docs/internals/conformance.md.

Exit status: 0 if the whole sample was measured; 1 if --max-unexplained is exceeded, reasons.toml is
stale or --branches finds a branch without a run; 2 if the measurement failed; 3 if time ran out.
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

import suite

ROOT = pathlib.Path(__file__).resolve().parents[2]
REASONS = pathlib.Path(__file__).with_name("reasons.toml")
TRANSCRIPTS = "scenarios/transcripts"
KINDS = ("unit tests", "transcripts", "scenarios")
KILLED = tuple(f"killed by {kind}" for kind in (*KINDS, "replays"))
EXCUSED = "survived, excused"
# A crash or a hang fails the tests too, but does not show that they check the behaviour.
EXPLAINED = (*KILLED, EXCUSED, "crashed", "timed out")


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

    def send(self, request):
        process = self.idle.get()
        try:
            print(json.dumps(request), file=process.stdin, flush=True)
            return json.loads(process.stdout.readline())
        finally:
            self.idle.put(process)

    def run(self, number, kind, tests):
        return self.send({"mutant": number, "kind": kind, "tests": tests})

    def list_tests(self):
        listing = subprocess.check_output([self.program, "--gtest_list_tests"], text=True)
        suite = ""
        for line in listing.splitlines():
            name = line.split("#")[0].strip()
            if line.startswith(" "):
                yield "unit tests", suite + name
            else:
                suite = name
        for path in sorted(ROOT.glob(f"{TRANSCRIPTS}/**/*.json")):
            servers = json.loads(path.read_text(encoding="utf-8"))["server"]
            for server in [servers] if isinstance(servers, str) else servers:
                run = f"{server.replace(' ', '-')}/{path.relative_to(ROOT).as_posix()}"
                yield "transcripts", run
        for path in sorted(ROOT.glob("scenarios/**/*.yaml")):
            if path.parent.name not in ("large", "operations"):
                yield "scenarios", path.relative_to(ROOT).as_posix()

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
            result = self.run(number, kind, tests)["result"] if tests else "passed"
            if result != "passed":
                return f"killed by {kind}" if result == "failed" else result
        return "survived"


def locate_transcript(run):
    """Returns the test for a run of `compare` such as "transcript/meet"."""
    return f"redis-7.0.15/{TRANSCRIPTS}/{run.removeprefix('transcript/')}.json"


class SuiteRunner(Runner):
    """Uses only the suite of `slotlab compare` as tests. Real servers are the oracle."""

    def __init__(self, program, options):
        super().__init__(program, options.jobs)
        self.options = options
        self.runs = []  # that `compare` replays: (test, server, hash, mutant numbers)

    def replay(self, number, test, **more):
        return self.run(number, "replays", [{**test, **more}])

    def measure_dialect(self, server):
        command = [self.program, "compare", server, "--against", "model", "--json"]
        command += ["--only", "probe/bump-on-import"]
        probes = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE)
        if probes.returncode not in (1, 3):  # an undecided rule is assumed from the version
            probes.check_returncode()
        return json.loads(probes.stdout)["new"]["dialect"]

    def measure_coverage(self, pool):
        """Executes every run on the original model."""

        def measure_run(each):
            test, server = each
            reply = self.replay(0, test)
            if reply["result"] != "passed":
                raise ValueError(f"{test} {reply['result']} without any mutant")
            return test, server, reply["replay"]["hash"], frozenset(reply["reached"])

        tests, transcripts = [], set()
        for server in self.options.server:
            dialect = self.measure_dialect(server)
            for name in self.send({"kind": "suite", "dialect": dialect}):
                if name.startswith("transcript/"):
                    transcripts.add(locate_transcript(name))
                else:
                    tests.append(({"run": name, "dialect": dialect}, server))
        self.runs = list(pool.map(measure_run, tests))
        for path in sorted(transcripts):
            reply = self.run(0, "transcripts", [path])
            if reply["result"] != "passed":
                raise ValueError(f"{path} {reply['result']} without any mutant")
            self.coverage["transcripts"][path] = frozenset(reply["reached"])
        print(f"{len(self.runs)} runs to replay, {len(transcripts)} transcripts", flush=True)

    def attribute(self, number, test, server, diverged):
        """Decides whether the mutant caused a divergence, by a replay of the original code.

        The mutant takes its own run, which can meet a divergence that the original code has too.
        A replay depends on later events, so the mutant also repeats the truncated run.
        """
        actions = diverged["actions"][: diverged["event"]]
        mutated, original = (
            self.replay(each, test, server=server, actions=actions).get("replay", {})
            for each in (number, 0)
        )
        if original.get("status") == "diverged":
            return "survived"
        if (mutated.get("status"), original.get("status")) != ("diverged", "confirmed"):
            return "inconclusive"
        # If the original code does not allow an action, only that action can be attributed.
        allowed = len(original["actions"])
        is_comparable = allowed == len(actions) or mutated["event"] <= allowed + 1 == len(actions)
        return "killed by replays" if is_comparable else "inconclusive"

    def classify(self, number):
        """Returns the outcome of a mutant. Replays only the runs that it changes."""
        recorded = super().classify(number)
        if recorded != "survived":
            return recorded
        runs = [run for run in self.runs if number in run[3]]
        outcomes = []  # of the replays
        for test, server, original_hash, _ in runs:
            reply = self.replay(number, test)
            if reply["result"] == "passed":
                if reply["replay"]["hash"] == original_hash:
                    continue
                if len(outcomes) == self.options.replays:
                    return "replay limit reached"
                reply = self.replay(number, test, server=server)
            if reply["result"] != "passed":
                return reply["result"]
            outcome = reply["replay"]["status"]
            if outcome == "diverged":
                outcome = self.attribute(number, test, server, reply["replay"])
            if outcome in KILLED:
                return outcome
            outcomes.append(outcome)
        if not outcomes:
            return "changed no run" if runs else "not reached"
        return "inconclusive" if "inconclusive" in outcomes else "survived"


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


def read_reasons():
    """Returns the keys of the mutants that are believed to be equivalent."""
    reasons = tomllib.loads(REASONS.read_text(encoding="utf-8"))["mutant"]
    if not all(each.get("why", "").strip() for each in reasons):
        raise ValueError(f"{REASONS.name}: a reason is empty")
    return {(each["at"], change) for each in reasons for change in each["changes"]}


def measure_unexplained(outcomes):
    """Returns the percentage of mutants that survive without a reason."""
    return 100 * sum(each not in EXPLAINED for each in outcomes) / len(outcomes)


def wilson_interval(successes, n):
    """Returns the 95 % Wilson score interval of a proportion."""
    z = 1.96
    centre = successes + z * z / 2
    margin = z * math.sqrt(successes * (n - successes) / n + z * z / 4)
    return (centre - margin) / (n + z * z), (centre + margin) / (n + z * z)


def format_score(outcomes):
    killed, n = sum(outcome in KILLED for outcome in outcomes), len(outcomes)
    low, high = wilson_interval(killed, n)
    return (
        f"{killed} of {n} killed, {100 * killed / n:.1f} % "
        f"(95 % confidence interval: {100 * low:.1f} to {100 * high:.1f} %)"
    )


def summarize(outcomes):
    counts = collections.Counter(outcomes).most_common()
    return "\n".join([f"score: {format_score(outcomes)}", *(f"{n:6} {each}" for each, n in counts)])


def measure(options):
    deadline = time.monotonic() + 60 * options.minutes
    mutants = read_mutants(options.build)
    excused = read_reasons()
    stale = excused - {mutant["key"] for mutant in mutants}
    sample = [mutant for mutant in mutants if options.only in mutant["label"]]
    if options.excused:
        sample = [mutant for mutant in sample if mutant["key"] in excused]
    random.Random(options.seed).shuffle(sample)
    sample = sample[: options.count]
    if not sample:
        raise ValueError("no mutant is selected; check --only and --count")
    print(f"{len(sample)} of {len(mutants)} mutants, seed {options.seed}", flush=True)

    program = options.build.resolve() / "slotlab_mutants"
    runner = SuiteRunner(program, options) if options.server else Runner(program, options.jobs)

    def classify(mutant):
        return runner.classify(mutant["number"]) if time.monotonic() < deadline else None

    outcomes = []
    by_directory = collections.defaultdict(list)
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        runner.measure_coverage(pool)
        for mutant, outcome in zip(sample, pool.map(classify, sample)):
            if outcome is None:
                break
            is_excused = mutant["key"] in excused
            if is_excused and outcome in ("survived", "changed no run", "not reached"):
                outcome = EXCUSED
            if is_excused and outcome in KILLED:
                stale.add(mutant["key"])
            outcomes.append(outcome)
            by_directory[os.path.dirname(mutant["file"])].append(outcome)
            if outcome not in (*KILLED, EXCUSED):
                print(
                    f"[{len(outcomes)}/{len(sample)}] {outcome}: "
                    f"#{mutant['number']} {mutant['label']}",
                    flush=True,
                )
    runner.close()

    if outcomes:
        print(summarize(outcomes))
    for directory, each in sorted(by_directory.items()):
        print(f"{directory}: {format_score(each)}")
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(f"{(usage.ru_utime + usage.ru_stime) / 60:.1f} minutes of CPU time")
    for at, change in sorted(stale):
        print(
            f"reasons.toml: remove this mutant, which is killed or does not exist: {at}: {change}"
        )
    if len(outcomes) < len(sample):
        print(f"inconclusive: time ran out after {len(outcomes)} of {len(sample)} mutants")
        return 3
    unexplained = measure_unexplained(outcomes)
    print(f"{unexplained:.1f} % survive without a reason (limit: {options.max_unexplained:g} %)")
    return 1 if stale or unexplained > options.max_unexplained else 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="directory of slotlab_mutants")
    parser.add_argument("--count", type=int, help="sample size (default: all mutants)")
    parser.add_argument("--seed", type=int, default=1, help="seed of the sample")
    parser.add_argument("--only", default="", help="text to match in file, function or change")
    parser.add_argument("--excused", action="store_true", help="only the mutants of reasons.toml")
    parser.add_argument(
        "--server",
        action="append",
        metavar="PATH",
        help="use only the suite of `compare` on this binary as tests; may be repeated",
    )
    parser.add_argument("--replays", type=int, default=40, help="limit of replays per mutant")
    parser.add_argument("--minutes", type=float, default=math.inf, help="wall clock limit")
    parser.add_argument(
        "--max-unexplained", type=float, default=100, help="percentage that may survive unexcused"
    )
    parser.add_argument("--jobs", type=int, default=2, help="number of parallel processes")
    group = parser.add_argument_group("the suite of `compare` (docs/internals/conformance.md)")
    group.add_argument("--branches", action="store_true", help="list the branches without a run")
    group.add_argument("--generate", action="store_true", help="generate runs for each --server")
    group.add_argument("--attempts", type=int, default=12000, help="of --generate, per server")
    options = parser.parse_args()
    if options.generate and not options.server:
        parser.error("--generate needs --server")
    try:
        if options.generate:
            return suite.generate(options.build, options.server, options.attempts, options.seed)
        return suite.check_branches(options.build) if options.branches else measure(options)
    except (OSError, ValueError, subprocess.CalledProcessError) as error:
        print(f"mutants.py: error: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
