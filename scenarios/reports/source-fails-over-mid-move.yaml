# Reported as redis/redis#4627 and #4937. A key has migrated to D, and S fails while it still owns
# the slot. Its replica is elected without the migrating state, so it reports the key as missing
# instead of replying ASK. valkey-8.0 replicates the migrating state.
title: The source fails over during a migration
description: If a failover loses the migrating state, all migrated keys become unreachable.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  D: {epoch: 2, slots: [anchor]}
  O: {epoch: 3, slots: [anchor]}
  S1: {replica-of: S}

operator:
  steps:
    - {step: 1, to: D, send: CLUSTER SETSLOT 3300 IMPORTING S}
    - {step: 2, to: S, send: CLUSTER SETSLOT 3300 MIGRATING D}
    - {step: 3, to: S, send: 'MIGRATE D "" 0 60000 KEYS {b}1'}

clients:
  sessions:
    c:
      map: {3300: S1}
      program: ["GET {b}1"]

faults:
  - {crash: S, max: 1, restart: never}


max-delays: 1


check:
  always: [no-lost-writes]
  sometimes: [promoted]

expect:
  no-lost-writes: violated
  promoted: reached
  valkey-8.0: {no-lost-writes: holds}
