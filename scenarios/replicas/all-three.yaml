# To bound the state space, the replicas send no periodic heartbeats and receive them only from
# their own masters. Broadcasts are still delivered. The other scenarios in this directory have a
# single replica, which allows more heartbeats to be modelled.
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

network:
  suppress-heartbeats: [A1, B1, C1, [A, B1], [A, C1], [B, A1], [B, C1], [C, A1], [C, B1]]

check:
  always: [slot-has-owner, one-owner]
  sometimes: [procedure-done]

expect:
  slot-has-owner: holds
  one-owner: holds
  procedure-done: reached
