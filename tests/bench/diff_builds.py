#!/usr/bin/env python3
"""Compares the verdicts, severities and state counts of two builds on the shipped scenarios.

A refactoring must not change them. Equal results do not show that either build is correct. Exits
with status 0 if all are equal, 1 if one differs, and 2 if a build fails.
"""

import argparse
import concurrent.futures
import json
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]


def collect_results(program, options):
    """Returns {(scenario, dialect, quantity): value}."""
    limits = ["--threads", "1", "--max-states", options.max_states]
    run = subprocess.run([program, "check", options.scenarios, "--json", *limits],
                         cwd=ROOT, text=True, capture_output=True, check=False)
    if run.returncode not in (0, 1, 3):
        print(f"{program}: exit status {run.returncode}\n{run.stderr}", file=sys.stderr)
        sys.exit(2)
    results = {}
    for case in json.loads(run.stdout)["cases"]:
        name = (case["file"], case["dialect"])
        results[(*name, "error")] = case["error"]
        case = case.get("check") or {"states": 0, "transitions": 0, "properties": []}
        for count in ("states", "transitions"):
            results[(*name, count)] = case[count]
        for each in case["properties"]:
            verdict = " ".join(filter(None, (each["verdict"], each["severity"])))
            results[(*name, each["name"])] = verdict
    return results


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", nargs=2, type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument("--scenarios", default="scenarios", help="a directory of scenario files")
    parser.add_argument("--max-states", default="20k", help="the limit of each search")
    options = parser.parse_args()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        old, new = pool.map(lambda program: collect_results(program, options), options.programs)
    keys = sorted(old.keys() | new.keys())
    changed = [key for key in keys if old.get(key) != new.get(key)]
    for key in changed:
        print(f"{' '.join(key)}: {old.get(key, 'absent')} -> {new.get(key, 'absent')}")
    print(f"{len(changed)} of {len(keys)} verdicts and counts differ")
    return 1 if changed else 0


if __name__ == "__main__":
    sys.exit(main())
