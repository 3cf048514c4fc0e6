# The key has migrated to B, but A still owns the slot and would reply ASK. Its replica A1 has
# replicated the deletion but not the migrating state, so it reports that the key does not exist.
# This was also observed on Redis 7.0.15. valkey-8.0 replicates the migrating state.
title: Read from a replica during a migration
description: Up to Redis 7.2, the source's replica reports migrated keys as missing.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
  A1: {replica-of: A}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 3300 MIGRATING B}
    - {step: 3, to: A, send: 'MIGRATE B "" 0 60000 KEYS {b}1'}

clients:
  sessions:
    c:
      map: {3300: A}
      reads-from: A1
      program: ["GET {b}1"]

check:
  always: [no-lost-writes]
  sometimes: [procedure-done]

expect:
  no-lost-writes: violated
  procedure-done: reached
  valkey-8.0: {no-lost-writes: holds}
