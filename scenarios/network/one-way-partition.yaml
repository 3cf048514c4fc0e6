# Messages from B to A are blocked, while messages from A to B are delivered. After step 4 both
# nodes claim the slot, B with the higher epoch, until A learns the new owner from step 5 or the
# cluster bus.
title: One-way partition
description: A one-way partition delays the propagation of the new claim.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  may-abort: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {partition: [B, A], symmetric: false, heals: anytime}

network: {streams: 1}  # keeps the search exhaustive
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree]
  sometimes: [partitioned, conflicting-claims]

expect:
  slot-has-owner: holds
  one-owner: holds
  views-agree: holds
  partitioned: reached
  conflicting-claims: reached
