#!/usr/bin/env python3
"""Compares the timed runs of the model with those of binaries under the same conditions."""

import argparse
import itertools
import json
import pathlib
import subprocess
import sys
import tempfile

import operations
import outcomes

MAX_DIFFERENCE = 0.1  # between the frequencies on the model and on a binary
MAX_MISSES = 2  # in each of the tables
OPERATIONS, OPERATION_RUNS = 30, 30  # the runs of a binary
MAP_FAULTS = ("crash", "restart", "failover")
# A short node timeout makes a run of the binaries cheap. Half of the faults outlast it.
SETTINGS = """servers: {node-timeout-ms: 1500}
timed-runs: {restart: 100ms-4s, pause: 100ms-4s}
"""
FAULTS = [f"--{kind} {node}" for kind in ("crash", "restart", "pause") for node in "AB"]
QUESTIONS = [
    *(("redis-8", f"{fault} --keys 20") for fault in FAULTS),
    *(("redis-8", f"{fault} --keys 1") for fault in ("--crash A", "--crash B")),
    *(("redis-8", f"{fault} --keys 100") for fault in ("--restart B", "--crash B")),
    ("redis-8", "--crash any --keys 20"),
    ("redis-8", "--crash B --keys 5 --slots 0-99"),
    *(("redis-8", f"{fault} --keys 20 --atomic") for fault in FAULTS[1:4]),
    *(("valkey-9", f"{fault} --keys 20") for fault in FAULTS),
    *(("valkey-9", f"{fault} --keys 20 --atomic") for fault in (*FAULTS[:2], FAULTS[5])),
]


def check(program, *args):
    command = [program, "check", *args, "--delays", "0", "--json"]
    return json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout)


def count_runs(program, dialect, question, server, runs):
    """Yields the runs with permanent damage and without a verdict, of the model and the binary."""
    with tempfile.TemporaryDirectory() as directory:
        path = pathlib.Path(directory) / "question.yaml"
        words = question.split()  # a fault, the keys, and further options
        keys, options = words[2:4], [*words[:2], *words[4:], "--masters", "3"]
        check(program, *options, "--dialect", dialect, "--no-frequency", "--out", path)
        path.write_text(path.read_text() + SETTINGS)
        for backend in ((), ("--server", server)):
            args = (path, *keys, "--dialect", dialect, "--runs", str(runs), *backend)
            result = check(program, *args)["timed_runs"]
            yield result["failed"]["runs"], runs - result["runs"]


def compare_questions(program, servers, runs):
    misses = 0
    print(f"{f'Permanent damage in {runs} runs':<44}{'Model':>7}{'Binary':>8}  No verdict")
    for dialect, question in QUESTIONS:
        damaged, unknown = zip(
            *count_runs(program, dialect, question, servers[dialect], runs))
        # A run without a verdict counts as a difference.
        differs = abs(damaged[0] - damaged[1]) + sum(unknown) > MAX_DIFFERENCE * runs
        misses += differs
        shares = "".join(f"{count / runs:>8.1%}" for count in damaged)
        print(f"{dialect:<10}{question:<33}{shares}{sum(unknown):>12}{'  differs' * differs}",
              flush=True)
    print(f"{len(QUESTIONS) - misses} of {len(QUESTIONS)} questions agree")
    return misses


def compare_operations(program, servers, runs, seeds):
    misses = 0
    print(f"Runs of the model and the binary: {', '.join(outcomes.NAMES)}")
    for seed in seeds:
        scenario = operations.generate(seed)
        model = outcomes.count_in_scenario(program, scenario, runs)
        binary = outcomes.count_in_scenario(program, scenario, OPERATION_RUNS, "--server",
                                            servers[scenario["dialect"]])
        p = min(outcomes.compute_p_value(a, runs, b, OPERATION_RUNS) for a, b in zip(model, binary))
        is_unknown = 2 * model[-1] > runs
        note = "  differs" if p < outcomes.SIGNIFICANCE else "  unknown" * is_unknown
        misses += bool(note)
        print(f"{seed:>3} {scenario['dialect']:<9}{scenario['title']:<24}{model!s:<22}"
              f"{binary!s:<20}p = {p:.2g}{note}", flush=True)
    print(f"{len(seeds) - misses} of {len(seeds)} operations agree")
    return misses


def compare_map(program, servers, runs):
    """Compares the cells of A and B in the map of `crash-points`."""
    cells, misses = list(itertools.product(servers, "AB", MAP_FAULTS, outcomes.WINDOWS)), 0
    print(f"Runs of the model and the binary: {', '.join(outcomes.NAMES)}")
    for dialect, node, fault, window in cells:
        question = (f"--{fault}", node, "--between", f"{window[0]},{window[1]}", "--masters", "3")
        model = outcomes.count(program, runs, *question, "--dialect", dialect)
        binary = outcomes.count(program, outcomes.BINARY_RUNS, *question,
                                "--server", servers[dialect])
        is_unknown = 2 * model[-1] > runs
        note = "  differs" if outcomes.differ(model, binary) else "  unknown" * is_unknown
        misses += bool(note)
        name = f"{fault} of {node} between {window[0]} and {window[1]}"
        print(f"{dialect:<10}{name:<36}{model!s:<24}{binary!s:<20}{note}".rstrip(), flush=True)
    print(f"{len(cells) - misses} of {len(cells)} cells agree")
    return misses


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("table", choices=("map", "operations", "questions"))
    for name in ("redis_8", "valkey_9"):
        parser.add_argument(name)
    parser.add_argument("--runs", type=int, default=outcomes.MODEL_RUNS)
    parser.add_argument("--seed", type=int, default=0, help="of the first generated operation")
    options = parser.parse_args()
    args = options.program, {"redis-8": options.redis_8, "valkey-9": options.valkey_9}, options.runs
    if options.table == "operations":
        misses = compare_operations(*args, range(options.seed, options.seed + OPERATIONS))
    else:
        misses = (compare_map if options.table == "map" else compare_questions)(*args)
    return 0 if misses <= MAX_MISSES else 1


if __name__ == "__main__":
    sys.exit(main())
