# In Valkey 8, an importing node takes ownership when the source stops claiming the slot. With this
# rule, the wrong order still leaves the slot without an owner, but only temporarily.
title: Wrong order with automatic import completion
description: The auto-finalise-import rule of Valkey 8 repairs the wrong order.
dialect: redis-7.0
rules: {auto-finalise-import: true, importing-slot-pinned: false}

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  may-abort: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]
  sometimes: [operator-aborted]

expect: {slot-has-owner: violated, views-agree: holds, operator-aborted: reached}
