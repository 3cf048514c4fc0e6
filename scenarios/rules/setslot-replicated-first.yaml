# After a migration in the documented order, the destination's replica is promoted, possibly before
# it receives the destination's claim. If it has executed SETSLOT before its master, it already
# knows the new owner. Heartbeats from A and B are suppressed; scenarios/replicas shows what they
# can undo.
title: The destination's replica is promoted after a migration
description: Applying SETSLOT on the replicas first preserves the slot across a failover.
dialect: [valkey-8.0, valkey-8.0-setslot-replicated-first]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  B1: {replica-of: B}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: failover, to: B1, send: CLUSTER FAILOVER TAKEOVER}

faults:
  - {crash: B, max: 1, after-step: 5, restart: never}

network: {suppress-heartbeats: [A, B]}

check:
  leads-to: [{procedure-done: slot-has-owner}]
  sometimes: [crashed]

expect:
  procedure-done leads to slot-has-owner: holds
  crashed: reached
  valkey-8.0-setslot-replicated-first: {procedure-done leads to slot-has-owner: violated}
