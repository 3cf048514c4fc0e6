#!/usr/bin/env python3
"""Measures the cost of the timed runs, and compares their frequencies with those of binaries."""

import argparse
import json
import os
import pathlib
import subprocess
import sys
import tempfile

MAX_ADDED_SECONDS = 3  # of CPU time, for 200 runs of six nodes and 100 keys
# The limits in seconds are for a machine on which the baseline takes this long for REFERENCE.
REFERENCE, REFERENCE_SECONDS = "--crash A --dialect valkey-9", 8
MAX_DIFFERENCE = 0.1  # between the frequencies on the model and on a binary
MAX_MISSES = 2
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


def measure(program, *args):
    """Returns the JSON report, the CPU seconds and the peak memory in GiB."""
    command = [program, "check", *args, "--threads", "1", "--json"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
        output = process.stdout.read()
        usage = os.wait4(process.pid, 0)[2]
    return json.loads(output), usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 2**20


def check(program, *args):
    return measure(program, *args, "--delays", "0")[:2]


def time_one_run(program, question, runs):
    args = (*question.split(), "--crash", "B")
    search = check(program, *args, "--no-frequency")[1]
    return (check(program, *args, "--runs", str(runs))[1] - search) / runs


def list_costs(program, baseline):
    """Yields the name, the value and the limit of each target for a large operation."""
    speed = REFERENCE_SECONDS / measure(baseline, *REFERENCE.split())[1]
    print(f"One CPU second here counts as {speed:.2f}")
    old = time_one_run(baseline, "--keys 1000", 200)
    new = time_one_run(program, "--keys 1000 --traffic 0", 200)
    yield "a run with 1,000 keys, relative to the baseline", new / old, 1 / 3
    small, large = (time_one_run(program, f"--slots 0-{n - 1}", 10) for n in (1000, 4000))
    yield "4,000 slots, relative to 1,000", large / small, 5
    report, seconds, _ = measure(program, *"--slots 0-999 --keys 10 --crash B".split())
    yield "1,000 slots of 10 keys: CPU s", seconds * speed, 20
    yield "  40 runs, relative to those made", 40 / report["timed_runs"]["runs"], 1
    # Without a fault, that is one run of full length. A fault would add the run that times it.
    one_run = "--slots 0-5460 --keys 100 --crash none --runs 1 --delays 0"
    _, seconds, memory = measure(program, *one_run.split())
    yield "a run with 5,461 slots of 100 keys: CPU s", seconds * speed, 15
    yield "  GiB", memory, 1
    seconds = measure(program, *"--crash B --between 4,5".split())[1]
    yield "the first example of the README: CPU s", seconds * speed, 3


def is_cheap(program, dialect):
    args = ("--crash", "B", "--keys", "100", "--dialect", dialect)
    report, seconds = check(program, *args)
    added = seconds - check(program, *args, "--no-frequency")[1]
    print(f"{dialect}: {report['timed_runs']['runs']} timed runs add {added:.1f} CPU s")
    return report["timed_runs"]["runs"] >= 200 and added <= MAX_ADDED_SECONDS


def agrees(program, dialect, question, server, runs):
    with tempfile.TemporaryDirectory() as directory:
        path = pathlib.Path(directory) / "question.yaml"
        words = question.split()  # a fault, the keys, and further options
        keys, options = words[2:4], words[:2] + words[4:]
        check(program, *options, "--dialect", dialect, "--no-frequency", "--out", path)
        path.write_text(path.read_text() + SETTINGS)
        shares = []
        for backend in ((), ("--server", server)):
            args = (path, *keys, "--dialect", dialect, "--runs", str(runs), *backend)
            result = check(program, *args)[0]["timed_runs"]
            damage = {kind: each["runs"] for kind, each in result["damage"].items()}
            shares.append(damage["permanent"] / result["runs"])
            name, window = result["server"] or dialect, result["window_us"] / 1000
            print(f"{name:<13} {question:<32} {window:6.1f} ms, of {result['runs']}: {damage}")
    sys.stdout.flush()
    return abs(shares[0] - shares[1]) <= MAX_DIFFERENCE


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--servers", nargs=2, metavar=("REDIS_8", "VALKEY_9"), help="takes hours")
    parser.add_argument("--baseline", help="the program at commit 5b543cd5")
    parser.add_argument("--runs", type=int, default=400)
    options = parser.parse_args()
    if not options.servers:
        results = [is_cheap(options.program, each) for each in ("redis-8", "valkey-9")]
        costs = list_costs(options.program, options.baseline) if options.baseline else ()
        for name, value, limit in costs:
            print(f"{name}: {value:.2f}, at most {limit:.2f}", flush=True)
            results.append(value <= limit)
        return 0 if all(results) else 1
    servers = dict(zip(("redis-8", "valkey-9"), options.servers))
    misses = sum(
        not agrees(options.program, dialect, question, servers[dialect], options.runs)
        for dialect, question in QUESTIONS
    )
    print(f"{len(QUESTIONS) - misses} of {len(QUESTIONS)} questions agree")
    return 0 if misses <= MAX_MISSES else 1


if __name__ == "__main__":
    sys.exit(main())
