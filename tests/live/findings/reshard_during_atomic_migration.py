#!/usr/bin/env python3
"""C imports slots from B with CLUSTER MIGRATION IMPORT; a reshard moves others from C to B.

B pauses writes for the handoff, which blocks a MIGRATE from C. While C waits for the reply, it
cannot complete the handoff that would end the pause. Predicted: B accepts no writes and C is
unresponsive until the pause times out (10 s). As with two concurrent reshards, B may also claim a
slot before it learns C's new config epoch. Needs Redis 8.4 or later.
Control: the reshard starts after the import has completed.
"""

import sys

import servers

SLOTS = 2000  # per direction; enough for the import to finish during the reshard
MAX_LATENCY = 5  # seconds without a reply


def import_and_reshard(options, overlap):
    with servers.Cluster(options, 3) as cluster:
        b, c, _ = cluster.nodes
        keys = b.fill(SLOTS) + c.fill(SLOTS)
        moving = sorted(b.claims())[:SLOTS]
        staying = b.claims() - set(moving)
        kept = next(
            key
            for key in map("kept{}".format, range(servers.SLOTS))
            if servers.key_slot(key) in staying
        )

        def imported():
            tasks = c("CLUSTER", "MIGRATION", "STATUS", "ALL")
            return all("completed" in task for task in tasks)

        probes = [servers.Probe(b, "SET", kept, "here"), servers.Probe(c, "PING")]
        task = c("CLUSTER", "MIGRATION", "IMPORT", moving[0], moving[-1])
        if task.startswith("-"):
            sys.exit(f"{options.server} does not support atomic slot migration: {task[1:]}")
        if not overlap:
            servers.wait_until(imported, 60)
        end = cluster.run_all([cluster.reshard(c, b, SLOTS)], overlap)[0]
        servers.wait_until(imported, 60)
        writes, replies = (probe.end() for probe in probes)
        violated, summary = cluster.assess_damage(keys)
        return violated or min(writes, replies) > MAX_LATENCY, (
            f"the reshard {end}; B blocked writes for {writes:.1f} s, C was unresponsive for "
            f"{replies:.1f} s; {summary}"
        )


if __name__ == "__main__":
    sys.exit(servers.reproduce(__doc__, 10, import_and_reshard))
