# Reported as redis/redis#2515. A client queues a SET, and the slot migrates before EXEC. redis-3.0
# checks keys only at queue time, so the node acknowledges a write to a slot that it no longer owns,
# and the write is lost. Later versions check again at EXEC.
title: A slot migrates between MULTI and EXEC
description: Slot ownership must be checked at EXEC, not only when commands are queued.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  D: {epoch: 2, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 1, to: D, send: CLUSTER SETSLOT 3300 IMPORTING S}
    - {step: 2, to: S, send: CLUSTER SETSLOT 3300 MIGRATING D}
    - {step: 3, migrate-keys: 3300, from: S, to: D}
    - {step: 4, to: D, send: CLUSTER SETSLOT 3300 NODE D}
    - {step: 5, to: S, send: CLUSTER SETSLOT 3300 NODE D}

clients:
  sessions:
    c:
      map: {3300: S}
      program: [transaction: ["SET {b}1 v"], "GET {b}1"]

check:
  always: [no-lost-writes]

expect:
  no-lost-writes: holds
  redis-3.0: {no-lost-writes: violated}
