# The usual order: restart the replica with the new release, promote it, restart the old master.
# A restart is a fault, so the search also covers a node that is not upgraded at all.
title: A rolling upgrade of one shard, without a migration
description: Upgrade the replica first. For data other than strings, also force a full sync.
dialect: [redis-8.8, valkey-9]

cluster:    # anchor: a slot that never migrates
  A: {slots: [7, anchor], keys: {7: 1}, dialect: redis-7.2.11, upgrade: true}
  A1: {replica-of: A, dialect: redis-7.2.11, upgrade: true}
  B: {slots: [anchor]}
  C: {slots: [anchor]}

operator:
  steps:
    - {step: synced, to: A1, send: INFO replication, until: "contains link_status:up"}
    - {step: promote, to: A1, send: CLUSTER FAILOVER}
    - {step: await, to: A, send: CLUSTER NODES, until: replica A, retries: unlimited}

servers: {persist-keys: true}

faults:
  - {crash: A1, before-step: synced}
  - {crash: A, after-step: await}

check:
  always: [no-lost-writes]
  sometimes: [procedure-done]

expect: {no-lost-writes: holds, procedure-done: reached}
