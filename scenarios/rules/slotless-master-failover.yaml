# The source releases its last slot but remains a master, because replica migration is disabled. The
# operator then requests a failover to its replica.
title: Failover of a master without slots
description: Checks whether a shard without slots can fail over.
dialect: [valkey-8.0, valkey-8.0-slotless-master-failover]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7]}
  B: {epoch: 2, slots: [anchor]}    # anchor: a slot that never migrates
  A1: {replica-of: A}

operator:
  fair: true
  steps:
    - {step: release-slot, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: claim-slot, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: failover, to: A1, send: CLUSTER FAILOVER FORCE}

network: {streams: 1}  # keeps the search exhaustive
servers: {allow-replica-migration: false}

check:
  sometimes: [procedure-done, demoted]

expect:
  procedure-done: reached
  demoted: reached
  valkey-8.0-slotless-master-failover: {demoted: unreachable}
