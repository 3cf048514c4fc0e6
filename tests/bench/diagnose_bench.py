#!/usr/bin/env python3
"""Measures diagnosis and planning for 100 nodes, from files and from real servers.

Fails if a run finds nothing or needs 10 CPU seconds or 1 GB, or if the live run has no plan.

usage: diagnose_bench.py PROGRAM [SERVER]
"""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import types

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "live"))

from production.lab import Lab  # noqa: E402
from production.nodes import SLOTS, Node, until  # noqa: E402
from servers import find_port  # noqa: E402

NODES = 100
IDS = [f"{i + 1:04x}" * 10 for i in range(NODES)]
MAX_SECONDS, MAX_MB = 10, 1024


def format_view(me, ports, masters, migrations=0, failed=None):
    """Each of the first `migrations` masters migrates its first slot to the next master."""
    starts = [i * SLOTS // masters for i in range(masters + 1)]
    text = ""
    for i, port in enumerate(ports):
        flags = "myself," * (i == me) + ("master" if i < masters else "slave")
        flags += ",fail" * (i == failed)
        master = "-" if i < masters else IDS[i % masters]
        text += f"{IDS[i]} 127.0.0.1:{port}@{port + 10000} {flags} {master} 0 0 {i % masters + 1}"
        text += f" connected {starts[i]}-{starts[i + 1] - 1}" if i < masters else " connected"
        if i == me and i < migrations:
            text += f" [{starts[i]}->-{IDS[i + 1]}]"
        if i == me and 0 < i <= migrations:
            text += f" [{starts[i - 1]}-<-{IDS[i - 1]}]"
        text += "\n"
    return text


def measure(name, program, *args):
    with subprocess.Popen([program, "diagnose", "--json", *args], stdout=subprocess.PIPE) as child:
        report = json.load(child.stdout)
        usage = os.wait4(child.pid, 0)[2]
    findings = report["findings"]
    plans = sum(bool(finding["commands"]) for finding in findings)
    seconds, megabytes = usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024
    print(f"{name:<32} {len(findings):>8} {plans:>6} {seconds:>6.1f} {megabytes:>6.0f}", flush=True)
    complete = plans > 0 if "--from" in args else report["status"] == "failed"
    return complete and seconds < MAX_SECONDS and megabytes < MAX_MB


def start_servers(lab, ports, masters):
    lab.nodes = []
    for i, port in enumerate(ports):
        path = lab.dir / f"nodes-{i}.conf"
        path.write_text(format_view(i, ports, masters))
        config = [f"cluster-config-file {path}", "cluster-node-timeout 600000", "hz 1"]
        lab.nodes.append(Node(lab, config, port=port))
    until(lambda: all(b"cluster_state:ok" in node("CLUSTER", "INFO") for node in lab.nodes))
    lab.until_all_list(lambda text: "disconnected" not in text)
    lab.first_owner = [lab.nodes[IDS.index(owner)] for owner in lab.nodes[0].owners()]
    for i in range(masters):
        lab.fill(i * SLOTS // masters, 200)  # enough that the probe counts every slot


def main():
    program = os.path.abspath(sys.argv[1])
    server = shutil.which(sys.argv[2] if len(sys.argv) > 2 else "redis-server")
    ports, results = [find_port() for _ in IDS], []
    print(f"{'':<32} {'findings':>8} {'plans':>6} {'CPU s':>6} {'MB':>6}")
    with contextlib.ExitStack() as cleanup:
        lab = Lab(types.SimpleNamespace(slotlab=program, server=server), cleanup)
        for name, masters, migrations, failed in [
            ("100 masters, 1 open slot", 100, 1, None),
            ("50 shards, 1 open slot", 50, 1, None),
            ("50 shards, 49 migrations", 50, 49, None),
            ("50 shards, failed master", 50, 0, 7),
        ]:
            running = [i for i in range(NODES) if i != failed]
            views = [format_view(i, ports, masters, migrations, failed) for i in running]
            (lab.dir / "views.txt").write_text("\n".join(views))
            results.append(measure(name, program, lab.dir / "views.txt"))
        start_servers(lab, ports, 50)
        lab.half()
        results.append(measure("50 shards, live", program, "--from", lab.nodes[0].address))
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
