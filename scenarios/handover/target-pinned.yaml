# handover is a proposal that no server implements; see docs/handover.md.
title: A second migration redirects the first
description: Keys that have moved would be left on the first destination.
dialect: [handover, handover-target-pinned]    # -rule: without that rule

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [7, anchor], keys: {7: 1}}
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: redirect, to: A, send: CLUSTER SETSLOT 7 MIGRATING C, on-error: continue}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE C, on-error: continue}

max-delays: 0

check:
  eventually-always: [no-key-loss]

expect:
  no-key-loss: holds
  handover-target-pinned: {no-key-loss: violated}
