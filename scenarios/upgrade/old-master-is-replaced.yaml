# A is cut off, and its periodic replication PINGs advance its offset beyond that of A1. A1 then
# refuses a partial resync although no write is missing. A discards its keys and fails to load the
# snapshot, so the shard has only one copy. Valkey 9.1 sends a snapshot in the replica's format.
title: An upgraded replica replaces its old master without a manual failover
description: Upgrade the old master before it rejoins.
dialect: [redis-8.8, valkey-9, valkey-9-snapshot-matches-replica]    # -rule: without that rule

cluster:    # anchor: a slot that never migrates
  A: {slots: [7, anchor], keys: {7: 1}, dialect: redis-7.2.11}
  A1: {replica-of: A}

servers: {failure-detection: false}

operator:
  steps:
    - {step: promote, to: A1, send: CLUSTER FAILOVER TAKEOVER}
    - {step: await, to: A, send: CLUSTER NODES, until: replica A, retries: unlimited}

faults:
  - {partition: [A, A1], before-step: promote}
  - {crash: A1, after-step: await, restart: never}

check:
  always: [no-key-loss]

expect:
  no-key-loss: violated
  valkey-9: {no-key-loss: holds}
