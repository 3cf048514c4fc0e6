# A and B start with an undetected epoch collision. A detects it and bumps its config epoch. B is
# unaware of this and picks the same epoch in step 4. A resolves the second collision with another
# bump and reclaims the slot from B, just before step 5 makes A release it. The slot is left without
# an owner.
title: Source and destination have equal config epochs
description: The documented order is safe only if the initial config epochs are distinct.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}       # the destination
  C: {epoch: 2, slots: [anchor]}       # a bystander

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree]
  sometimes: [epoch-collision]

expect:
  slot-has-owner: violated
  one-owner: violated
  views-agree: violated
  epoch-collision: reached
