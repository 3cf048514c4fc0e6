"""Measures runs per CPU minute of a server binary under the deterministic scheduler."""

import argparse
import importlib
import statistics
import subprocess
import sys

RUNS = {"failover": 15, "fault-free": 150}


def measure_prototype(prototype, server, workload):
    """Returns the CPU seconds per run of the same workload on the lockstep prototype."""
    moves = [(7, 0, 1), (6000, 1, 2)]  # slot, source, target
    with prototype.Cluster(server) as cluster:
        prototype.prepare(cluster, prototype.SIX if workload == "failover" else prototype.THREE)
        cluster.call(1, "SET", prototype.key(6000), 1)
        snapshot = cluster.snapshot()
        start = prototype.cpu()
        for seed in range(RUNS[workload]):
            cluster.restore(snapshot)
            if workload == "failover":
                prototype.faulty_move(cluster, seed, True)
                continue
            prototype.core.seed(seed, 0, 1)
            cluster.together(*(prototype.move(*move) for move in moves))
            cluster.sleep(2)
            for node in cluster.nodes:
                for slot, _, _ in moves:
                    cluster.call(node, "GET", prototype.key(slot))
        return (prototype.cpu() - start) / RUNS[workload]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="path of process_bench")
    parser.add_argument("--server", default="redis-server")
    parser.add_argument("--prototype", metavar="DIR", help="also run the lockstep prototype in DIR")
    parser.add_argument("--rounds", type=int, default=3, help="alternating repetitions")
    args = parser.parse_args()
    prototype = None
    if args.prototype:
        sys.path.insert(0, args.prototype)
        prototype = importlib.import_module("measure")
    for workload, runs in RUNS.items():
        own, reference = [], []
        for _ in range(args.rounds):
            command = [args.program, args.server, workload, str(runs)]
            own.append(float(subprocess.check_output(command)))
            if prototype:
                reference.append(measure_prototype(prototype, args.server, workload))
        rate = 60 / statistics.median(own)
        line = f"{workload:11}{rate:7,.0f} runs per CPU minute"
        if reference:
            reference_rate = 60 / statistics.median(reference)
            line += f"; prototype {reference_rate:,.0f}; ratio {rate / reference_rate:.2f}"
        print(line)


if __name__ == "__main__":
    main()
