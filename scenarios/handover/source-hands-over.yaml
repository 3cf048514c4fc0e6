# handover is a proposal that no server implements; see docs/handover.md.
title: The destination is named as the owner too early
description: Only the source knows that no key is left.
dialect: [handover, handover-source-hands-over]    # -rule: without that rule

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [7, anchor], keys: {7: 1}}
  B: {epoch: 2, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}

max-delays: 0

check:
  eventually-always: [no-key-loss]

expect:
  no-key-loss: holds
  handover-source-hands-over: {no-key-loss: violated}
