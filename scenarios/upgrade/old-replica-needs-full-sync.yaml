# After the failover of a rolling upgrade, A restarts with its old release. It discards its keys and
# then fails to load the snapshot of A1, so the shard has only one copy. Valkey 9.1 sends a snapshot
# in the replica's format.
title: An old replica of an upgraded master needs a full sync
description: Upgrade the old master right after the failover.
dialect: [redis-8.8, valkey-9, valkey-9-snapshot-matches-replica]    # -rule: without that rule

cluster:    # anchor: a slot that never migrates
  A: {slots: [7, anchor], keys: {7: 1}, dialect: redis-7.2.11}
  A1: {replica-of: A}

servers: {persist-keys: true, failure-detection: false}

operator:
  steps:
    - {step: promote, to: A1, send: CLUSTER FAILOVER}
    - {step: await, to: A, send: CLUSTER NODES, until: replica A, retries: unlimited}

faults:
  - {crash: A, after-step: await}
  - {crash: A1, after-step: await, restart: never}

check:
  always: [no-key-loss]

expect:
  no-key-loss: violated
  valkey-9: {no-key-loss: holds}
