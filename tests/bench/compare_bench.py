#!/usr/bin/env python3
"""Measures `compare` of each server against itself. Usage: compare_bench.py PROGRAM SERVER..."""

import sys

from questions_bench import measure

MAX_SECONDS = 90  # of CPU time, including the servers


def main(program, *servers):
    is_met = True
    for server in servers:
        output, seconds = measure(program, "compare", server, "--against", server)
        answer = output.decode().splitlines()[0]
        print(f"{seconds:6.1f} s  (target: {MAX_SECONDS} s)  {server}: {answer}", flush=True)
        is_met = is_met and seconds <= MAX_SECONDS and answer.startswith("SAME")
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
