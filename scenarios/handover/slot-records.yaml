# handover is a proposal that no server implements; see docs/handover.md.
title: A bump of the source cannot take a slot back
description: Records, not config epochs, order the owners of a slot.
dialect: [handover, handover-slot-records]    # -rule: without that rule

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [7, anchor], keys: {7: 1}}
  B: {epoch: 2, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: bump, to: A, send: CLUSTER BUMPEPOCH}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}

max-delays: 1

check:
  eventually-always: [no-key-loss]

expect:
  no-key-loss: holds
  handover-slot-records: {no-key-loss: violated}
