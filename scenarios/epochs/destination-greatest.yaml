# The destination already has the highest config epoch, so its claim wins without a bump.
title: The destination has the highest config epoch
description: Step 4 skips the epoch bump if the destination does not need it.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 3, slots: [anchor]}       # the destination
  C: {epoch: 2, slots: [anchor]}       # a bystander

operator:
  may-abort: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {crash: any, restart: anytime}

servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner, unique-epochs]
  eventually-always: [views-agree]

expect: {slot-has-owner: holds, one-owner: holds, unique-epochs: holds, views-agree: holds}
