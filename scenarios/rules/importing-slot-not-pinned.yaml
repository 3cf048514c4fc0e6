# With one migration and distinct config epochs, no claim can mislead the importing node, so the
# verdicts are the same as with the rule enabled.
title: An importing node accepts gossip about the slot
description: Disabling importing-slot-pinned has no effect on a single migration.
dialect: redis-7.0
rules: {importing-slot-pinned: false}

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
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {crash: any, restart: anytime}

network: {streams: 1}  # keeps the search exhaustive
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]

expect: {slot-has-owner: holds, views-agree: holds}
