# Based on Redis commit 47e3f1f16. Same as source-fails-over-mid-move.yaml, without a crash: the
# operator promotes S's replica by manual failover between MIGRATE and step 4. The role change
# clears the migrating state.
title: Manual failover during a migration
description: A manual failover loses the migrating state, just like an automatic one.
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
    - {step: failover, to: S1, send: CLUSTER FAILOVER}

clients:
  sessions:
    c:
      map: {3300: S1}
      program: ["GET {b}1"]


max-delays: 2


check:
  always: [no-lost-writes]
  sometimes: [promoted]

expect:
  no-lost-writes: violated
  promoted: reached
  valkey-8.0: {no-lost-writes: holds}
