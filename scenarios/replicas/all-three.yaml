# Three masters with one replica each, and no fault. scenarios/failover adds a failure of any node.
title: Documented order with one replica per master
description: Without faults, the procedure is safe in a cluster with replicas.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

max-delays: 2

check:
  always: [slot-has-owner, one-owner]
  sometimes: [procedure-done]

expect:
  slot-has-owner: holds
  one-owner: holds
  procedure-done: reached
