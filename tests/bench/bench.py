#!/usr/bin/env python3
"""Benchmarks the checker on textbook models and scenarios. Fails on an incorrect state count
or a missed target of the delay-bounded search.

Rates are transitions per CPU second, which reduces the effect of other load. If SPIN is installed,
both checkers run the same two-phase commit model several times. The ratio of their best rates is
comparable across machines.
"""

import argparse
import json
import os
import pathlib
import re
import resource
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).parent
ROOT = HERE.parents[1]

# Model -> distinct states, from the closed form of two-phase commit and from counts of MigrateCore
# that several checkers agree on.
KNOWN = {
    "textbook:two-phase-commit/8": 2**8 + 4**8 + 6**8,
    "textbook:migrate-core/3-right-1-1-safety": 25595,
    "textbook:migrate-core/3-right-1-1-all-equal-safety": 3578463,
}
LONG = {
    "textbook:two-phase-commit/9": 2**9 + 4**9 + 6**9,
    "textbook:migrate-core/4-right-0-0-safety": 25579012,
}
SCENARIOS = [
    "scenarios/manual/right-order.yaml",
    "scenarios/network/dropped-replies.yaml",
    "scenarios/network/two-streams.yaml",
]
REPEAT = 3
# (number in tests/data/ladder, delays) -> target in CPU seconds for completing that level.
LEVEL_TARGETS = {(n, 0): 15 if n in (6, 8) else 1 for n in range(1, 9)}
LEVEL_TARGETS |= {(n, 1): 25 for n in (1, 2, 3, 4, 5, 7)}
MAX_LEVEL_BYTES = 2**30
PLAIN_CHECK_TARGET = 60  # CPU seconds for a check without options
FIRST_VIOLATIONS_TARGET = 10  # CPU seconds until it has found the violations of level 0
MAX_MISSED_VIOLATIONS = 2  # pairs of shipped scenario and property, with up to 2 delays
# The greatest share of the baseline's resources that a search with one delay may use.
BASELINE_TARGETS = {"cpu_seconds": 0.25, "peak_memory_bytes": 0.5}


def check(program, target, *flags, statuses=(0, 1)):
    result = subprocess.run(
        [program, "check", target, "--json", *flags],
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=False,
    )
    if result.returncode not in statuses:
        raise RuntimeError(f"{target}: exit status {result.returncode}: {result.stderr.strip()}")
    return json.loads(result.stdout)


def run_best(program, target, *flags):
    runs = [check(program, target, *flags) for _ in range(REPEAT)]
    return min(runs, key=lambda run: run["cpu_seconds"]), min(run["seconds"] for run in runs)


def rate(report):
    return report["transitions"] / max(report["cpu_seconds"], 1e-9)


def hit_rate(report):
    statistics = report["statistics"]
    lookups = statistics.get("transition cache lookups", 0)
    if not lookups:
        return "-"
    return f"{100 * (1 - statistics['local transitions computed'] / lookups):.3f} %"


def print_row(name, report, wall):
    print(
        f"{name:<52} {report['states']:>12,} {report['transitions']:>13,} {wall:>7.2f} "
        f"{report['cpu_seconds']:>7.2f} {rate(report) / 1e6:>8.1f} "
        f"{report['peak_memory_bytes'] / report['states']:>8.1f} "
        f"{report['visited_bytes'] / report['states']:>8.1f} {hit_rate(report):>10}",
        flush=True,
    )


def measure_spin(directory, managers):
    """Returns SPIN's best rate, with exact storage and no partial-order reduction."""

    def call(*args):
        return subprocess.run(
            args, cwd=directory, capture_output=True, text=True, check=True
        ).stdout

    call("spin", f"-DN={managers}", "-a", str(HERE / "two_phase_commit.pml"))
    call("cc", "-O2", "-w", "-DSAFETY", "-DNOREDUCE", "-DMEMLIM=8000", "-o", "pan", "pan.c")
    rates = []
    for _ in range(REPEAT):
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        text = call("./pan", "-m1000000", "-w25")
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        seconds = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
        states = int(re.search(r"(\d+) states, stored", text).group(1))
        # SPIN counts one transition into the initial state, and keeps one state more for it.
        transitions = float(re.search(r"([\d.e+]+) transitions", text).group(1))
        known = 2**managers + 4**managers + 6**managers
        if states != known:
            raise RuntimeError(f"SPIN: {states:,} states, expected {known:,}")
        rates.append(transitions / max(seconds, 1e-9))
    return max(rates)


def select_properties(report, verdict):
    return {entry["name"] for entry in report["properties"] if entry["verdict"] == verdict}


def bench_ladder(program, long):
    """Measures the searches for clusters with failover. Returns the number of missed targets."""
    files = dict(enumerate(sorted((ROOT / "tests/data/ladder").glob("*.yaml")), start=1))
    results = []

    def record(name, report, max_seconds, is_correct):
        results.append(is_correct and report["cpu_seconds"] <= max_seconds)
        print(
            f"{name:<52} {report['states']:>12,} {report['cpu_seconds']:>7.2f} {max_seconds:>7} "
            f"{report['peak_memory_bytes'] >> 20:>7} {'ok' if results[-1] else 'MISSED'}",
            flush=True,
        )

    print(f"\n{'automatic failover':<52} {'states':>12} {'cpu s':>7} {'target':>7} {'MB':>7}")
    for (number, delays), seconds in LEVEL_TARGETS.items():
        flags = ("--delays", str(delays), "--threads", "1")
        report = check(program, files[number], *flags, statuses=(0, 3))
        is_complete = report["bounded"]["completed_delays"] == delays
        fits = report["peak_memory_bytes"] <= MAX_LEVEL_BYTES
        record(f"{files[number].stem} --delays {delays}", report, seconds, is_complete and fits)
        violated = select_properties(report, "violated")
        if delays == 0 and violated:
            flags = ("--max-time", f"{FIRST_VIOLATIONS_TARGET - 1}s", "--threads", "1")
            report = check(program, files[number], *flags, statuses=(0, 1, 3))
            is_found = violated <= select_properties(report, "violated")
            is_reached = any("promoted" in name for name in select_properties(report, "holds"))
            name = f"{files[number].stem}, first violations"
            record(name, report, FIRST_VIOLATIONS_TARGET, is_found and is_reached)
    before = os.times()
    report = check(program, files[5], "--threads", "1", statuses=(0, 3))
    # The report's own figure does not include shrinking.
    report["cpu_seconds"] = sum(os.times()[2:4]) - sum(before[2:4])
    record(files[5].stem, report, PLAIN_CHECK_TARGET, report["as_expected"])
    # Uses the whole budget. The walks may find the violation that the file describes.
    report = check(program, files[1], "--threads", "1", statuses=(0, 1))
    is_bounded = "slot-has-owner" in select_properties(report, "bounded")
    record(files[1].stem, report, PLAIN_CHECK_TARGET, is_bounded)
    # Finding these ownerless slots is a stretch goal, but they must never be ruled out.
    for number in (6, 7, 8) if long else ():
        report = check(program, files[number], "--threads", "1", statuses=(0, 1, 3))
        verdict = report["properties"][0]["verdict"]
        record(f"{files[number].stem}: {verdict}", report, float("inf"), verdict != "holds")
    return results.count(False)


def compare_with_baseline(programs, name, path, max_states):
    """Returns whether the second program agrees with the first, and meets the targets."""
    flags = ("--delays", "1", "--max-states", max_states, "--threads", "1")
    old, new = (check(program, path, *flags, statuses=(0, 1, 3)) for program in programs)
    verdicts = [
        [(entry["name"], entry["verdict"], entry["severity"]) for entry in report["properties"]]
        for report in (old, new)
    ]
    is_equal = verdicts[0] == verdicts[1] and not select_properties(new, "inconclusive")
    print(f"{name}: {new['states']:,} states, verdicts {'equal' if is_equal else 'MISSED'}")
    results = [is_equal]
    for key, target in BASELINE_TARGETS.items():
        share = new[key] / old[key]
        results.append(share <= target)
        print(
            f"  {key:<18} {old[key]:>14,.0f} -> {new[key]:>14,.0f} {share:>5.0%} "
            f"(target {target:.0%}) {'ok' if results[-1] else 'MISSED'}",
            flush=True,
        )
    return all(results)


def bench_baseline(baseline, program, max_states="100M"):
    """Compares two searches with one delay. Returns the number that miss a target."""
    print("\none delay, beside the baseline")
    violated = ROOT / "tests/data/bench/guarded.yaml"
    with tempfile.TemporaryDirectory() as directory:
        passing = pathlib.Path(directory, violated.name)
        passing.write_text(re.sub(r"one-owner, |  one-owner: .*\n", "", violated.read_text()))
        return sum(
            not compare_with_baseline((baseline, program), name, path, max_states)
            for name, path in (("guarded", violated), ("guarded, no violation", passing))
        )


def list_expected_violations(suite):
    """Returns ((file, property), verdict) for each dialect in which a violation is expected."""
    return [
        ((case["file"], entry["name"]), entry["verdict"])
        for case in suite["cases"]
        for entry in case["check"]["properties"]
        if entry["expected"] == "violated" and entry["modality"] != "sometimes"
    ]


def count_missed(title, suite):
    verdicts = list_expected_violations(suite)
    missed = {key for key, verdict in verdicts if verdict != "violated"}
    print(f"\n{title}: {len(missed)} of {len(dict(verdicts))} expected violations missed")
    for file, name in sorted(missed):
        print(f"  {file}: {name}")
    return len(missed)


def bench_assumptions(program):
    """Returns whether a plain check finds all violations that an assumption could hide."""
    paths = ("tests/data/assumptions", "tests/data/failover")
    return count_missed("hidden assumptions", check(program, *paths, statuses=(0, 1, 3))) == 0


def bench_recall(program):
    """Returns whether 2 delays find enough of the expected violations, and no others."""
    # A scenario whose own bound is lower may have further violations, which gives status 1.
    suite = check(program, "scenarios", "--delays", "2", "--max-states", "1M", statuses=(0, 1, 3))
    refuted = {
        case["file"]
        for case in suite["cases"]
        for entry in case["check"]["properties"]
        if (entry["expected"], entry["verdict"]) in (("holds", "violated"), ("violated", "holds"))
        and not re.search(r"^max-delays: [01]\b", (ROOT / case["file"]).read_text(), re.MULTILINE)
    }
    missed = count_missed("shipped scenarios, --delays 2", suite)
    for file in sorted(refuted):
        print(f"  {file}: unexpected verdict")
    return missed <= MAX_MISSED_VIOLATIONS and not refuted


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("--long", action="store_true", help="add the models that take minutes")
    parser.add_argument("--baseline", type=os.path.abspath, help="a build of commit 9957e2d9")
    options = parser.parse_args()
    program, long = options.program, options.long
    models = KNOWN | (LONG if long else {})
    mismatches = 0
    print(
        f"{'one thread':<52} {'states':>12} {'transitions':>13} {'wall s':>7} {'cpu s':>7} "
        f"{'M/cpu-s':>8} {'B/state':>8} {'visited':>8} {'cache hits':>10}"
    )
    rates = {}
    for model, states in models.items():
        report, wall = run_best(program, model, "--threads", "1")
        print_row(model, report, wall)
        rates[model] = rate(report)
        if report["states"] != states:
            print(f"{model}: {report['states']:,} states, expected {states:,}")
            mismatches += 1
    for scenario in SCENARIOS:
        report, wall = run_best(program, scenario, "--max-states", "20M", "--threads", "1")
        print_row(scenario, report, wall)
        if not report["complete"]:
            print(f"{scenario}: the search was not exhaustive")
            mismatches += 1

    # Alternate the runs so that background load affects both equally.
    model = "textbook:migrate-core/3-right-1-1-all-equal-safety"
    scaling_model = "textbook:migrate-core/4-right-0-0-safety" if long else model
    timings = [
        [check(program, scaling_model, "--threads", str(n))["seconds"] for n in (1, 2)]
        for _ in range(REPEAT)
    ]
    print(
        "\ntwo threads: "
        + ", ".join(
            f"{one:.1f} s with one and {two:.1f} s with two ({one / two:.2f} times as fast)"
            for one, two in timings
        )
    )

    for kind in ("full", "exact"):
        report = check(program, model, "--search", kind)
        print(f"--search {kind:<15} {report['states']:>12,} states")

    mismatches += bench_ladder(program, long)
    mismatches += not bench_assumptions(program)
    mismatches += not bench_recall(program)
    if options.baseline:
        mismatches += bench_baseline(options.baseline, program)

    if shutil.which("spin") is None:
        print("\nSPIN is not installed; skipping the comparison")
    else:
        with tempfile.TemporaryDirectory() as directory:
            managers = 9 if long else 8
            spin = measure_spin(directory, managers)
        checker = rates[f"textbook:two-phase-commit/{managers}"]
        print(
            f"\ntwo-phase commit, {managers} managers: SPIN {spin / 1e6:.1f} M/cpu-s, "
            f"this program {checker / 1e6:.1f} M/cpu-s: {checker / spin:.1f} times"
        )
    return 1 if mismatches else 0


if __name__ == "__main__":
    sys.exit(main())
