# A's replica is promoted while B is importing slot 7 from A. B ignores the new master's claim to an
# importing slot, and updates it only when A announces that it replicates A1. Without the rule, B
# maps the slot to A indefinitely.
title: An importing node learns of a failover from the old master
description: When a master announces its demotion, its slots are reassigned to the new master.
dialect: [redis-8, redis-8-failover-moves-slots]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  A1: {replica-of: A}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: failover, to: A1, send: CLUSTER FAILOVER TAKEOVER}

check:
  leads-to: [{procedure-done: views-agree}]

expect:
  procedure-done leads to views-agree: holds
  redis-8-failover-moves-slots: {procedure-done leads to views-agree: violated}
