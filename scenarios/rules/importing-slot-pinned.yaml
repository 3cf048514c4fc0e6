# The rule makes a node ignore claims to a slot that it is importing, including the claim of the
# source's promoted replica. Without the rule, the node learns the new owner.
title: The source fails over while the slot is importing
description: With importing-slot-pinned, the destination misses the source's failover.
dialect: [redis-7.0, redis-7.0-importing-slot-pinned]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  A1: {replica-of: A}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: failover, to: A1, send: CLUSTER FAILOVER TAKEOVER}

check:
  leads-to: [{procedure-done: views-agree}]

expect:
  procedure-done leads to views-agree: violated
  redis-7.0-importing-slot-pinned: {procedure-done leads to views-agree: holds}
