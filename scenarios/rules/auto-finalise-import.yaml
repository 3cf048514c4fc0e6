# Step 5 runs first, and the operator aborts before step 4.
title: An import completes automatically
description: The auto-finalise-import rule of Valkey 8 repairs the wrong order.
dialect: [valkey-8.0, valkey-8.0-auto-finalise-import]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}

check:
  leads-to: [{procedure-done: views-agree}]

expect:
  procedure-done leads to views-agree: holds
  valkey-8.0-auto-finalise-import: {procedure-done leads to views-agree: violated}
