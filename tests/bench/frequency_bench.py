#!/usr/bin/env python3
"""Measures the cost of the timed runs, and compares their frequencies with those of binaries."""

import argparse
import json
import pathlib
import resource
import subprocess
import sys
import tempfile

MAX_ADDED_SECONDS = 3  # of CPU time, for 200 runs of six nodes and 100 keys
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


def check(program, *args):
    """Returns the JSON report and the CPU seconds."""
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    command = [program, "check", *args, "--delays", "0", "--threads", "1", "--json"]
    output = subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout
    return json.loads(output), sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before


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
    parser.add_argument("--runs", type=int, default=400)
    options = parser.parse_args()
    if not options.servers:
        results = [is_cheap(options.program, each) for each in ("redis-8", "valkey-9")]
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
