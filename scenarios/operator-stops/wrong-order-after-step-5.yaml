# Step 5 runs before step 4, and the operator may abort between them. This loses the slot without
# any node or network failure.
title: The operator aborts between the swapped steps
description: A procedure must be safe at every point where it can be interrupted.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {abort: operator, between-steps: [5, 4]}

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]

expect: {slot-has-owner: violated, views-agree: violated}
