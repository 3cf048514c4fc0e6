#!/usr/bin/env python3
"""Compares `slotlab repair` with `redis-cli --cluster fix` on the same broken clusters.

The tools alternate, and the best of several runs counts. The time of a declined `repair`, which is
the first diagnosis and plan, is subtracted; later diagnoses and the final verification are not.
CPU times include the servers. Fails if the repair takes more than twice the wall time of `fix`.

usage: repair_bench.py PROGRAM [SERVER]
"""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
import types

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "live"))

from production.lab import Lab  # noqa: E402

REPEAT = 3
MAX_RATIO = 2
# Name -> slots, keys per slot, keys already moved. `fix` moves the smaller part.
WORKLOADS = {"50,000 keys": ([100], 100001, 50000), "300 open slots": (range(100, 400), 3, 1)}


def read_clocks(lab):
    """Returns the wall time, and the CPU time of the servers and of the finished tools."""
    info = b"".join(node("INFO", "cpu") for node in lab.nodes)
    servers = sum(map(float, re.findall(rb"used_cpu_(?:sys|user):([\d.]+)", info)))
    return time.monotonic(), servers + os.times().children_user + os.times().children_system


def subtract(left, right):
    return [a - b for a, b in zip(left, right)]


def time_command(lab, command, status=0, reply=b"yes\n"):
    start = read_clocks(lab)
    result = subprocess.run(command, cwd=lab.dir, input=reply, capture_output=True, check=False)
    assert result.returncode == status, result
    return subtract(read_clocks(lab), start)


def measure(options, workload, tool):
    slots, count, moved = workload
    with contextlib.ExitStack() as cleanup:
        lab = Lab(options, cleanup)
        lab.cluster()
        for slot in slots:
            lab.half(slot, count=count, moved=moved)
        if tool == "fix":
            return {"fix": time_command(lab, [options.tool, "--cluster", "fix", lab.entry])}
        repair = [options.slotlab, "repair", "--from", lab.entry]
        times = {"planning": time_command(lab, repair, status=1, reply=b"no\n")}
        times["total"] = time_command(lab, [*repair, "--yes"])
        lab.verify()
        return times


def main():
    server = shutil.which(sys.argv[2] if len(sys.argv) > 2 else "redis-server")
    options = types.SimpleNamespace(
        slotlab=os.path.abspath(sys.argv[1]), server=server, tool=re.sub("server$", "cli", server)
    )
    missed = False
    print(f"{'seconds':<22} {'planning':>9} {'repair':>9} {'fix':>9} {'ratio':>9}")
    for name, workload in WORKLOADS.items():
        runs = [
            measure(options, workload, "repair") | measure(options, workload, "fix")
            for _ in range(REPEAT)
        ]
        for index, clock in enumerate(["wall", "CPU"]):
            planning, total, fix = (min(run[key][index] for run in runs) for key in runs[0])
            row = [planning, total - planning, fix, (total - planning) / fix]
            print(f"{name + ', ' + clock:<22}", *(f"{value:>9.2f}" for value in row), flush=True)
            missed |= clock == "wall" and row[-1] > MAX_RATIO
    return int(missed)


if __name__ == "__main__":
    sys.exit(main())
