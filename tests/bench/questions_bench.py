#!/usr/bin/env python3
"""Measures the default search of `check` on generated questions and on the README's examples."""

import argparse
import json
import os
import pathlib
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).parents[1]))

from questions import generate_question  # noqa: E402

SAMPLES = (  # the number of questions, their target in CPU seconds, and their sizes
    (100, 20, {"masters": [None]}),
    (60, 40, {"masters": range(5, 26), "replicas": [1]}),
)
MAX_SHARE = 0.05  # of the questions that take longer, and of those that are inconclusive
EXAMPLES = {  # arguments -> target in CPU seconds
    "check --crash B --between 4,5 --no-frequency": 1,  # until the first line
    "crash-points --methods --runs 100": 75,  # the demo
    "check --masters 50 --crash A --dialect valkey-9": 180,
    "crash-points --delays 0 --no-frequency": 10,  # the first table on a terminal
    "crash-points --no-frequency": 900,
}


def measure(program, *args):
    """Returns the output and the CPU seconds."""
    with subprocess.Popen([program, *args, "--threads", "1"], stdout=subprocess.PIPE) as child:
        output = child.stdout.read()
        _, status, usage = os.wait4(child.pid, 0)
    assert os.waitstatus_to_exitcode(status) in (0, 1, 3), args
    return output, usage.ru_utime + usage.ru_stime


def measure_questions(program, seeds, max_seconds, sizes):
    slow = inconclusive = 0
    with tempfile.TemporaryDirectory() as directory:
        for seed in seeds:
            dialect, args = generate_question(seed, pathlib.Path(directory), **sizes)
            output, seconds = measure(program, "check", *args, "--dialect", dialect, "--json")
            report = json.loads(output)
            slow += seconds > max_seconds
            inconclusive += report["status"] == "inconclusive"
            print(f"{seconds:6.1f} s  {report['answer']:<16}  {dialect}", *args, flush=True)
    print(f"{slow} of {len(seeds)} above {max_seconds} s, {inconclusive} inconclusive")
    return max(slow, inconclusive) <= MAX_SHARE * len(seeds)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--seed", type=int, default=1000, help="of the first question")
    parser.add_argument("--count", type=int, help="of the questions of each sample")
    options = parser.parse_args()
    is_met = True
    for count, target, sizes in SAMPLES:
        seeds = range(options.seed, options.seed + (options.count or count))
        is_met = measure_questions(options.program, seeds, target, sizes) and is_met
    for command, target in EXAMPLES.items():
        seconds = measure(options.program, *command.split())[1]
        print(f"{seconds:6.1f} s  (target: {target} s)  {command}", flush=True)
        is_met = is_met and seconds <= target
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())
