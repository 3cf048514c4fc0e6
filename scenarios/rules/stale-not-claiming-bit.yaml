# To prevent hazard H11a, it is sufficient to clear owner_not_claiming_slot either when a slot is
# assigned or when it is unassigned.
title: Assigning or unassigning a slot clears its not-claiming bit
description: Either of two rules prevents a stale not-claiming bit from losing the slot.
dialect:
  [redis-7.0, redis-7.0+addslot-clears-not-claiming, redis-7.0+delslot-clears-not-claiming]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  A1: {replica-of: A}

operator:
  fair: true
  steps:
    - {step: release-slot, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: claim-slot, to: A, send: CLUSTER SETSLOT 7 NODE A}
    - {step: failover, to: A1, send: CLUSTER FAILOVER TAKEOVER}

check:
  leads-to: [{procedure-done: views-agree}]

expect:
  procedure-done leads to views-agree: holds
  redis-7.0: {procedure-done leads to views-agree: violated}
