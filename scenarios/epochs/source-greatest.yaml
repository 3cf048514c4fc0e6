# The source has the highest config epoch and the destination the lowest. Step 4 bumps B's epoch
# above both, so B's claim wins.
title: The source has the highest config epoch
description: Step 4 bumps the epoch, so the initial order of the epochs does not matter.
dialect: redis-7.0

cluster:
  A: {epoch: 3, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}       # the destination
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

network: {streams: 1}  # keeps the search exhaustive
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree]

expect: {slot-has-owner: holds, one-owner: holds, views-agree: holds}
