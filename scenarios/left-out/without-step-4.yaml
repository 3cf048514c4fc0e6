# The destination never receives SETSLOT NODE, so no node claims the slot after step 5. Heartbeats
# cannot repair this: B is still importing and takes ownership only on an operator command.
title: Step 4 omitted
description: Step 4 creates the new owner; steps 5 and 6 only propagate the change.
dialect: redis-7.0

cluster: {masters: 3, keys: {}}    # A, B and C; A owns slot 7

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]

expect: {slot-has-owner: violated, views-agree: violated}
