#!/usr/bin/env python3
"""Two reshards run concurrently: from A to B and from B to A.

Each MIGRATE blocks its server until the other replies, so the two deadlock until the tool's 60 s
timeout. They are marked FAIL after 15 s and replaced by their replicas. Control: the second reshard
starts after the first has propagated to all nodes.
"""

import sys

import servers

SLOTS = 300  # per direction
MAX_LATENCY = 10  # seconds without a reply


def exchange(options, overlap):
    with servers.Cluster(options, 5, replicas=2) as cluster:
        a, b, witness, *_ = cluster.nodes
        keys = a.fill(SLOTS) + b.fill(SLOTS)
        probes = [servers.Probe(a, "PING"), servers.Probe(b, "PING")]
        outcomes = cluster.run_all(
            [cluster.reshard(a, b, SLOTS), cluster.reshard(b, a, SLOTS)], overlap
        )
        stall = min(probe.end() for probe in probes)
        _, summary = cluster.assess_damage(keys)
        replaced = [
            name
            for name, node in (("A", a), ("B", b))
            if "slave" in witness.local_view()[node.id][2]
        ]
        return stall > MAX_LATENCY, (
            f"A to B {outcomes[0]}, B to A {outcomes[1]}; both blocked for {stall:.0f} s; "
            f"replaced by their replicas: {' and '.join(replaced) or 'none'}; {summary}"
        )


if __name__ == "__main__":
    sys.exit(servers.reproduce(__doc__, 5, exchange))
