# The payloads have the source's RDB version, which the destination and both replicas can load.
title: A reshard from an old master to an upgraded one with an old replica
description: Keys can move to a shard in which no node is older than the source.
dialect: [redis-8.8, valkey-9]

cluster:    # anchor: a slot that never migrates
  A: {slots: [7, anchor], keys: {7: 1}, dialect: redis-7.2.11}
  B: {slots: [anchor]}
  B1: {replica-of: B, dialect: redis-7.2.11}

network: {streams: 1}  # keeps the search exhaustive
servers: {failure-detection: false}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: await, to: B1, send: CLUSTER NODES, until: owner 7 B, retries: unlimited}
    - {step: promote, to: B1, send: CLUSTER FAILOVER}

check:
  always: [no-lost-writes]
  sometimes: [promoted]

expect: {no-lost-writes: holds, promoted: reached}
