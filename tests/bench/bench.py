#!/usr/bin/env python3
"""Compares the speed of Slotlab with SPIN, with ordinary servers and with an earlier commit.

Machines differ, so each target is a ratio of two measurements of the same run. Slotlab uses one
thread. Exits with status 1 if a target is missed, and with 2 if a measurement fails.
"""

import argparse
import collections
import concurrent.futures
import functools
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

import interfaces
import real_reshards

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
NO_SLOWER = 1.1  # with a margin for noise

Usage = collections.namedtuple("Usage", "seconds mib output")  # CPU time and peak memory
Row = collections.namedtuple("Row", "name unit own reference target")


def require(condition, message):
    if not condition:
        raise ValueError(message)


def measure(command, client=None):
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as process:
        if client:
            client(process)
        output = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
    status = os.waitstatus_to_exitcode(status)
    require(status in (0, 1), f"exit status {status} of {' '.join(map(str, command))}")
    return Usage(usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024, output)


def pin_thread():
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})


def is_noisy(rounds):
    """A short command needs many rounds, and one of a minute only one."""
    seconds = sum(pair[1].seconds for pair in rounds)
    return seconds < 1 or (len(rounds) < 3 and seconds < 20)


def measure_pair(*commands, client=None):
    """Returns the usage of two commands in the round that has the median ratio.

    The speed of a virtual machine changes within seconds, so they share one core at the same time.
    """
    with concurrent.futures.ThreadPoolExecutor(2, initializer=pin_thread) as pool:
        rounds = []
        while is_noisy(rounds):
            rounds.append(list(pool.map(functools.partial(measure, client=client), commands)))
    return sorted(rounds, key=lambda pair: pair[0].seconds / pair[1].seconds)[len(rounds) // 2]


def make_check(program, *args):
    return [program, "check", *args, "--threads", "1", "--json"]


def compare_with_spin(program):
    """SPIN has no partial-order reduction here, so both must find the published count."""
    managers = 8
    states = 2**managers + 4**managers + 6**managers
    subprocess.check_output(["spin", f"-DN={managers}", "-a", HERE / "two_phase_commit.pml"])
    subprocess.check_output("cc -O2 -w -DSAFETY -DNOREDUCE -DMEMLIM=8000 -o pan pan.c".split())
    own, spin = measure_pair(make_check(program, f"textbook:two-phase-commit/{managers}"),
                             ["./pan", "-m1000000", "-w25"])
    require(json.loads(own.output)["states"] == states, "Slotlab has a wrong number of states")
    require(re.search(rf"\b{states} states, stored", spin.output), "SPIN has other states")
    yield Row(f"two-phase commit, {states:,} states", "s", own.seconds, spin.seconds, 0.5)


def compare_with_servers(program, server):
    """Compares the CPU time of a whole `check` with the time that the servers need to reshard.

    That time depends much on the disk, so the target is only to be faster.
    """
    for slots, keys in ((1000, 10), (5000, 100)):
        cell = real_reshards.Cell("redis-8", "six", slots, keys, 1000, 15000, None, True)
        real = real_reshards.trial(cell, server, real_reshards.FIRST_PORT, delay=0)
        require(real.get("outcome") == real_reshards.INTACT and not real["stop"],
                f"the reshard on the servers failed: {real}")
        question = f"--slots 0-{slots - 1} --keys {keys} --crash none --masters 3 --delays 0"
        own = measure(make_check(program, *question.split(), "--runs", "1"))
        require(json.loads(own.output)["timed_runs"]["runs"] == 1, "the timed run is missing")
        yield Row(f"move {slots:,} slots of {keys} keys", "s", own.seconds, real["seconds"], 1)


def compare_searches(program, baseline):
    for name, *args in (
        ("exhaustive, minimal model", "textbook:migrate-core/3-right-1-1-all-equal-safety"),
        ("exhaustive, full model", "network/two-streams", "--max-states", "20M"),
        ("one delay, six nodes", next(ROOT.glob("tests/data/ladder/4-*")), "--delays", "1"),
    ):
        own, old = measure_pair(*(make_check(each, *args) for each in (program, baseline)))
        reports = [json.loads(each.output) for each in (own, old)]
        require(reports[0]["answer"] == reports[1]["answer"], f"{name}: the answers differ")
        require("--delays" in args or all(each["complete"] for each in reports),
                f"{name}: a search is incomplete")
        yield Row(name, "s", own.seconds, old.seconds, NO_SLOWER)
        yield Row("  its memory", "MiB", own.mib, old.mib, NO_SLOWER)


def compare_timed_runs(program, baseline):
    """A suite has no recoveries and no alternatives. The time of its search is subtracted."""
    for name, runs in (("drain-across-zones", 100), ("source-crashes", 200), ("fourth-shard", 2)):
        args = (ROOT / f"tests/data/speed/{name}.yaml", "--delays", "0", "--junit", "suite.xml")
        whole, search = (
            measure_pair(*(make_check(each, *args, *more) for each in (program, baseline)))
            for more in (["--runs", str(runs)], ["--no-frequency"]))
        own, old = ((a.seconds - b.seconds) / runs for a, b in zip(whole, search))
        yield Row(f"timed run of {name}", "s", own, old, NO_SLOWER)


def compare_interfaces(program, baseline):
    for name, args, client in interfaces.list_cases():
        own, old = measure_pair([program, *args], [baseline, *args], client=client)
        yield Row(name, "s", own.seconds, old.seconds, NO_SLOWER)
    stories = [interfaces.build_stories(*each) for each in ((program, "own"), (baseline, "old"))]
    for masters, seeds in ((3, 20), (12, 4)):
        own, old = measure_pair(*([each, str(masters), str(seeds)] for each in stories))
        yield Row(f"TestCluster, {2 * masters} nodes", "s", own.seconds / seeds,
                  old.seconds / seeds, NO_SLOWER)


def is_met(row):
    return row.own <= row.target * row.reference


def format_table(sections):
    """`sections` maps the name of a reference to its rows."""
    results = [is_met(row) for rows in sections.values() for row in rows]
    lines = [f"{'PASS' if all(results) else 'FAIL'}  {sum(results)} of {len(results)} targets met.",
             "", f"{'':<37}{'Slotlab':>10}{'reference':>11}{'ratio':>7}{'at most':>8}"]
    for reference, rows in sections.items():
        lines.append(reference)
        for row in rows:
            own, other = (f"{value:.3g} {row.unit}" for value in (row.own, row.reference))
            lines.append(f"  {row.name:<35}{own:>10}{other:>11}{row.own / row.reference:>7.2f}"
                         f"{row.target:>8.2f}{'' if is_met(row) else ' MISSED'}")
    return "\n".join(lines)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("baseline", type=os.path.abspath, help="the program at commit 822612aa")
    parser.add_argument("server", type=os.path.abspath, help="redis-server 8")
    options = parser.parse_args()
    program, baseline = options.program, options.baseline
    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        try:
            sections = {
                "SPIN": [*compare_with_spin(program)],
                "Commit 822612aa": [*compare_searches(program, baseline),
                                    *compare_timed_runs(program, baseline),
                                    *compare_interfaces(program, baseline)],
                "Six Redis servers in real time": [*compare_with_servers(program, options.server)],
            }
        except (OSError, ValueError, subprocess.CalledProcessError) as error:
            print(f"bench.py: error: {error}", file=sys.stderr)
            return 2
    print(format_table(sections))
    return 0 if all(is_met(row) for rows in sections.values() for row in rows) else 1


if __name__ == "__main__":
    sys.exit(main())
