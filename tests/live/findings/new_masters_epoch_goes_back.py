#!/usr/bin/env python3
"""Master B is paused. Its replica B1 takes over and then imports a slot from C.

When B resumes, it receives and gossips B1's first config epoch before it learns the later one. B1
then lowers its own epoch. C has not learned of the migration, so its older claim wins on B1 while
B1's claim wins on C, and the slot has no owner. Predicted for servers that trust the demoted
master's message (Redis 7.2.11 and 7.4), but not for Redis 7.0. The epoch regression was recorded on
Redis 8.6.2. Control: B is not paused.
"""

import signal
import sys

import servers
from servers import wait_until


def fail_over_and_import(options, trigger):
    with servers.Cluster(options, 3, replicas=1) as cluster:
        old, source, other, new = cluster.nodes
        keys = source.fill(1)
        slot = servers.key_slot(keys[0])
        if trigger:
            old.signal(signal.SIGSTOP)
        assert new("CLUSTER", "FAILOVER", "TAKEOVER") == "OK"
        wait_until(
            lambda: all(servers.parse_slots(node.local_view()[new.id]) for node in (source, other))
        )
        source("CLUSTER", "BUMPEPOCH")
        epoch = source.info("cluster_my_epoch")
        wait_until(lambda: new.local_view()[source.id][6] == epoch)

        servers.migrate_keys(source, new, slot, keys)
        source.signal(signal.SIGSTOP)  # so that it learns of the migration last
        assert new("CLUSTER", "SETSLOT", slot, "NODE", new.id) == "OK"
        claim_epoch = int(new.info("cluster_my_epoch"))
        old.signal(signal.SIGCONT)
        wait_until(lambda: "slave" in old.local_view()[old.id][2])
        regressed = wait_until(lambda: int(new.info("cluster_my_epoch")) < claim_epoch, 3)
        source.signal(signal.SIGCONT)
        violated, summary = cluster.assess_damage(keys)
        return (
            violated,
            f"the new master's epoch {'decreased' if regressed else 'was kept'}; {summary}",
        )


if __name__ == "__main__":
    sys.exit(servers.reproduce(__doc__, 10, fail_over_and_import))
