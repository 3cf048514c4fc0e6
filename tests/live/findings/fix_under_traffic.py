#!/usr/bin/env python3
"""A reshard is interrupted within a slot, and fix repairs it while clients increment counters.

The clients follow MOVED and ASK and count acknowledged increments. Many counters end up too low:
fix closes the slot on the node with more keys before it migrates the others back, and meanwhile
clients recreate them from zero. Control: steps 3 to 5 of the manual complete the migration.
"""

import random
import sys
import threading
import time

import servers

COUNTERS = 4000


class Client(threading.Thread):
    """Increments random counters and counts the acknowledged increments."""

    def __init__(self, nodes, owner, keys):
        super().__init__(daemon=True)
        self.nodes, self.owner = {str(node.port): node for node in nodes}, owner
        self.added, self.done = dict.fromkeys(keys, 0), False

    def run(self):
        keys = list(self.added)
        while not self.done:
            key = random.choice(keys)
            self.added[key] += not self.increment(key).startswith("-")

    def increment(self, key):
        reply = self.owner("INCR", key)
        while reply.startswith("-MOVED"):
            self.owner = self.nodes[reply.rsplit(":", 1)[1]]
            reply = self.owner("INCR", key)
        if reply.startswith("-ASK "):
            other = self.nodes[reply.rsplit(":", 1)[1]]
            other("ASKING")
            reply = other("INCR", key)
        return reply


def finish(source, target, slot):
    """Steps 3 to 5 of the manual."""
    replies = set()
    while keys := source("CLUSTER", "GETKEYSINSLOT", slot, 10):
        replies.add(source("MIGRATE", "127.0.0.1", target.port, "", 0, 5000, "KEYS", *keys))
    for node in (target, source):
        replies.add(node("CLUSTER", "SETSLOT", slot, "NODE", target.id))
    return "succeeded" if replies == {"OK"} else f"returned {replies}"


def repair(options, by_fix):
    with servers.Cluster(options, 3) as cluster:
        source, _, target = cluster.nodes
        (tag,) = source.fill(1)
        slot, keys = servers.key_slot(tag), [f"{{{tag}}}{number}" for number in range(COUNTERS)]
        for key in keys:
            source("SET", key, 0)
        moved = cluster.interrupt_reshard(
            cluster.reshard(source, target, 1), target, slot, COUNTERS // 4
        )
        clients = [Client(cluster.nodes, source, keys) for _ in range(2)]
        for client in clients:
            client.start()
        time.sleep(0.5)
        if by_fix:
            end = f"fix {cluster.run('fix', source.address)}"
        else:
            end = f"steps 3 to 5 {finish(source, target, slot)}"
        time.sleep(0.5)
        for client in clients:
            client.done = True
            client.join()
        cluster.settle(5)
        owner = next(node for node in cluster.nodes if slot in node.claims())
        expected = {key: sum(client.added[key] for client in clients) for key in keys}
        wrong = sum(int(owner("GET", key) or 0) != expected[key] for key in keys)
        return wrong > 0, (
            f"interrupted after {moved} of {COUNTERS} counters, {end}; "
            f"{sum(expected.values())} increments; incorrect counters: {wrong}"
        )


if __name__ == "__main__":
    sys.exit(servers.reproduce(__doc__, 3, repair))
