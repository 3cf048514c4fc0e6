# Hazard H11a. On the owner, the operator assigns the slot to another node and then reverts the
# change. The replica receives one heartbeat in between and records that its master does not claim
# the slot (owner_not_claiming_slot). The bit survives its promotion, so a delayed heartbeat makes
# it return the slot to the old master, which is about to become its replica. No node then claims
# the slot. It is sufficient to clear the bit either when a slot is assigned or when it is
# unassigned.
title: Failover after a reverted slot assignment
description: Unassigning a slot must clear its not-claiming bit.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0,
          redis-7.0+addslot-clears-not-claiming, redis-7.0+delslot-clears-not-claiming]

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

network: {streams: 1}  # keeps the search exhaustive

check:
  leads-to: [{procedure-done: views-agree}]
  sometimes: [demoted]

expect:
  procedure-done leads to views-agree: holds
  redis-7.0: {procedure-done leads to views-agree: violated}
  demoted: reached
