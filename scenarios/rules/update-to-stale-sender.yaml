# The source cannot receive messages from the destination. A third node detects that the source
# claims the slot with a stale config epoch, and sends it an UPDATE.
title: A master advertises a stale claim
description: An UPDATE corrects a master that cannot receive the new owner's heartbeats.
dialect: [redis-7.0, redis-7.0-update-to-stale-sender]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {partition: [B, A], symmetric: false, heals: never}

servers: {failure-detection: false}  # keeps the search exhaustive

check:
  leads-to: [{procedure-done: views-agree}]

expect:
  procedure-done leads to views-agree: holds
  redis-7.0-update-to-stale-sender: {procedure-done leads to views-agree: violated}
