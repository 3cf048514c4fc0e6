#!/usr/bin/env python3
"""A slot migrates from A to B and A fails over to its replica while a third master, C, is paused.

When C resumes, it may learn of A's demotion before it receives B's claim. C then assigns the slot
to the promoted replica and sends B an UPDATE. The slot loses its owner and its keys are deleted.
Predicted for servers that trust the demoted master's message (Redis 7.2.11 and 7.4, Valkey 9.0),
but not for Redis 7.0. This script does not force the message order, so it runs many rounds; it has
not reproduced the loss so far. Control: C is not paused.
"""

import signal
import sys
import time

import servers
from servers import wait_until

KEYS = 10  # number of keys in the slot


def fail_over(options, trigger):
    with servers.Cluster(options, 3, replicas=1) as cluster:
        source, target, other, replica = cluster.nodes
        (first,) = source.fill(1)
        keys = [first] + [f"{{{first}}}{number}" for number in range(KEYS)]
        for key in keys:
            source("SET", key, "here")
        slot = servers.key_slot(first)
        if trigger:
            other.signal(signal.SIGSTOP)
        servers.migrate_keys(source, target, slot, keys)
        for node in (target, source):
            assert node("CLUSTER", "SETSLOT", slot, "NODE", target.id) == "OK"
        propagated = wait_until(
            lambda: slot in servers.parse_slots(replica.local_view()[target.id])
        )
        replica("CLUSTER", "FAILOVER")
        demoted = wait_until(lambda: "slave" in source.local_view()[source.id][2])
        other.signal(signal.SIGCONT)
        time.sleep(3)
        violated, summary = cluster.assess_damage(keys)
        return (
            violated,
            f"replica {'knew of the move and ' if propagated else ''}"
            f"{'took over' if demoted else 'did not take over'}; {summary}",
        )


if __name__ == "__main__":
    sys.exit(servers.reproduce(__doc__, 20, fail_over))
