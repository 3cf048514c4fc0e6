"""Counts the outcomes of timed runs, and compares two such samples."""

import itertools
import json
import math
import pathlib
import subprocess
import tempfile

NAMES = ("data loss", "outage", "unfinished", "done", "no outcome")
WINDOWS = list(itertools.pairwise(("start", 1, 2, 3, 4, 5, 6, "end")))  # of the six steps
MODEL_RUNS, BINARY_RUNS = 200, 40
MIN_DIFFERENCE, SIGNIFICANCE = 0.2, 0.001


def count(program, runs, *args):
    """Returns the runs with each of NAMES. `args` are those of `check`."""
    command = [program, "check", *args, "--runs", str(runs), "--delays", "0", "--json"]
    output = subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout
    result = json.loads(output)["timed_runs"]
    counts = [result["outcomes"][name]["runs"] if result["runs"] else 0 for name in NAMES[:-1]]
    return [*counts, runs - sum(counts)]


def count_in_scenario(program, scenario, runs, *options):
    """JSON is a subset of YAML."""
    with tempfile.TemporaryDirectory() as directory:
        path = pathlib.Path(directory) / "scenario.yaml"
        path.write_text(json.dumps(scenario))
        return count(program, runs, path, *options)


def compute_p_value(a, m, b, n):
    """Fisher's exact test, two-sided, of a in m against b in n."""
    tables = [math.comb(m, k) * math.comb(n, a + b - k) for k in range(a + b + 1)]
    return sum(each for each in tables if each <= tables[a]) / sum(tables)


def differ(left, right):
    """Whether the share of some outcome differs both by much and by more than chance."""
    m, n = sum(left), sum(right)
    return any(round(abs(a / m - b / n), 9) >= MIN_DIFFERENCE
               and compute_p_value(a, m, b, n) < SIGNIFICANCE for a, b in zip(left, right))
