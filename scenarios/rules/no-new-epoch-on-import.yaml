# If SETSLOT NODE does not bump the config epoch, B claims the slot with a lower epoch than A's. A's
# next heartbeat reclaims the slot, and step 5 then leaves it permanently without an owner.
title: Without the epoch bump in step 4
description: The epoch bump without consensus makes the destination's claim win.
dialect: [redis-7.0, redis-7.0-bump-on-import]    # -rule: without that rule

cluster:
  A: {epoch: 2, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]

expect:
  slot-has-owner: holds
  views-agree: holds
  redis-7.0-bump-on-import: {slot-has-owner: violated, views-agree: violated}
