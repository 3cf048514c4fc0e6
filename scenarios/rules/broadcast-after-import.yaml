# The destination's periodic heartbeats are suppressed to model the interval between step 4 and its
# next heartbeat. In that interval, other nodes can learn the new owner only from the broadcast.
title: Between step 4 and the destination's next heartbeat
description: The broadcast after an import announces the new owner immediately.
dialect: [redis-7.0, redis-7.0-broadcast-after-import]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}

network: {suppress-heartbeats: [B]}

check:
  leads-to: [{procedure-done: views-agree}]

expect:
  procedure-done leads to views-agree: holds
  redis-7.0-broadcast-after-import: {procedure-done leads to views-agree: violated}
