# The bystander receives SETSLOT NODE first and temporarily maps the slot to B. B's heartbeats show
# that B does not claim the slot, so the bystander accepts A's claim again, regardless of epochs.
title: Step 6 before step 4
description: Heartbeats correct a bystander that receives SETSLOT NODE too early.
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
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]

expect: {slot-has-owner: holds, views-agree: holds}
