#!/usr/bin/env python3
"""A reshard is interrupted within a slot, repaired by fix, and restarted.

An immediate restart can lose slots and their keys, although both tools succeed and every node
reports cluster_state:ok. Servers that broadcast BUMPEPOCH (Redis 8.6.2, Valkey 9.1.0) are not
affected. Control: the reshard restarts after the repair has propagated to all nodes.
"""

import sys

import servers

SLOTS = 100
KEYS = 300  # number of keys in the interrupted slot
MASTERS = 12  # gossip takes longer in a larger cluster


def repair(options, overlap):
    with servers.Cluster(options, MASTERS) as cluster:
        source, *_, target = cluster.nodes
        keys = source.fill(SLOTS)
        first = min(keys, key=servers.key_slot)
        keys += [f"{{{first}}}{number}" for number in range(KEYS)]
        for key in keys:
            source("SET", key, "here")
        reshard = cluster.reshard(source, target, SLOTS)
        moved = cluster.interrupt_reshard(reshard, target, servers.key_slot(first), 1)
        fixed = cluster.run("fix", source.address)
        (again,) = cluster.run_all([reshard], overlap)
        violated, summary = cluster.assess_damage(keys)
        return violated, f"interrupted after {moved} keys, fix {fixed}, reshard {again}; {summary}"


if __name__ == "__main__":
    sys.exit(servers.reproduce(__doc__, 10, repair))
