#!/usr/bin/env python3
"""Two reshards run concurrently from A, to B and to C, as when filling two new masters.

Both select A's lowest slots. One may stop with an error, but a slot or key can already be lost. The
race is rare, so the script runs for up to ten minutes. Control: the second reshard starts after the
first has propagated to all nodes.
"""

import sys

import servers

SLOTS = 200  # per reshard


def reshard(options, overlap):
    with servers.Cluster(options, 3) as cluster:
        a, b, c = cluster.nodes
        keys = a.fill(2 * SLOTS)
        outcomes = cluster.run_all([cluster.reshard(a, to, SLOTS) for to in (b, c)], overlap)
        violated, summary = cluster.assess_damage(keys)
        return violated, f"A to B {outcomes[0]}, A to C {outcomes[1]}; {summary}"


if __name__ == "__main__":
    sys.exit(servers.reproduce(__doc__, 100, reshard))
