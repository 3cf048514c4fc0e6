#!/usr/bin/env python3
"""Two reshards run concurrently: from A to B and from B to C.

Slots and their keys are lost, although both tools may succeed and every node reports
cluster_state:ok. Control: the second reshard starts after the first has propagated to all nodes.
"""

import sys

import servers

SLOTS = 300  # per reshard


def reshard(options, overlap):
    with servers.Cluster(options, 3) as cluster:
        a, b, c = cluster.nodes
        keys = a.fill(SLOTS) + b.fill(SLOTS)
        outcomes = cluster.run_all(
            [cluster.reshard(a, b, SLOTS), cluster.reshard(b, c, SLOTS)], overlap
        )
        violated, summary = cluster.assess_damage(keys)
        return violated, f"A to B {outcomes[0]}, B to C {outcomes[1]}; {summary}"


if __name__ == "__main__":
    sys.exit(servers.reproduce(__doc__, 10, reshard))
