#!/usr/bin/env python3
"""Compares the results of two builds on the shipped scenarios.

For each scenario and dialect, it compares the verdicts, severities, causes and state counts. For
each scenario, it also compares the exit status and the default text report. A refactoring must not
change them. Equal results do not show that either build is correct. Exits with status 0 if all are
equal, 1 if one differs, and 2 if a build fails.
"""

import argparse
import concurrent.futures
import difflib
import json
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]


def run_check(program, options, *arguments):
    limits = ["--threads", "1", "--max-states", options.max_states]
    run = subprocess.run([program, "check", *arguments, *limits],
                         cwd=ROOT, text=True, capture_output=True, check=False)
    if run.returncode not in (0, 1, 3):
        print(f"{program}: exit status {run.returncode}\n{run.stderr}", file=sys.stderr)
        sys.exit(2)
    return run


def collect_results(program, options):
    """Returns {"scenario dialect quantity": value}."""
    results = {}
    cases = json.loads(run_check(program, options, options.scenarios, "--json").stdout)["cases"]
    for case in cases:
        name = f"{case['file']} {case['dialect']}"
        results[f"{name} status"] = case["error"] or case["status"]
        check = case.get("check") or {"states": 0, "transitions": 0, "properties": []}
        for count in ("states", "transitions"):
            results[f"{name} {count}"] = check[count]
        for each in check["properties"]:
            for key in ("verdict", "severity", "outcome", "cause"):
                results[f"{name} {each['name']} {key}"] = each[key]
    for file in sorted({case["file"] for case in cases if not case["error"]}):
        run = run_check(program, options, file)
        results[f"{file} exit status"] = run.returncode
        results[f"{file} report"] = run.stdout
    return results


def print_differences(old, new):
    """Returns the number of differences."""
    keys = sorted(old.keys() | new.keys())
    changed = [key for key in keys if old.get(key) != new.get(key)]
    for key in changed:
        before, after = (str(results.get(key, "absent")).splitlines() for results in (old, new))
        lines = list(difflib.unified_diff(before, after, lineterm="", n=0))[2:]
        print(key, *(f"  {line}" for line in lines if not line.startswith("@@")), sep="\n")
    print(f"{len(changed)} of {len(keys)} results differ")
    return len(changed)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", nargs=2, type=lambda path: pathlib.Path(path).resolve())
    parser.add_argument("--scenarios", default="scenarios", help="a directory of scenario files")
    parser.add_argument("--max-states", default="20k", help="the limit of each search")
    options = parser.parse_args()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        old, new = pool.map(lambda program: collect_results(program, options), options.programs)
    return 1 if print_differences(old, new) else 0


if __name__ == "__main__":
    sys.exit(main())
