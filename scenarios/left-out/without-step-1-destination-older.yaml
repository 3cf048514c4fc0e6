# Same as without-step-1.yaml, but B's config epoch is lower than A's. A's next heartbeat reclaims
# the slot from B. Step 5 then assigns it to B, which no longer claims it.
title: Step 1 omitted, destination has the lower epoch
description: Step 1 is required because step 4 bumps the epoch only for an importing slot.
dialect: redis-7.0

cluster:
  A: {epoch: 2, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  may-abort: true
  steps:
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]

expect: {slot-has-owner: violated, views-agree: violated}
