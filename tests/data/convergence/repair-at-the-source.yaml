# Step 5 ran before step 4, and the destination is permanently down. The
# operator assigns the slot back to the source. No other node claims it, so no epoch bump is needed.
# In valkey-8.0, however, B may have claimed the slot with a new epoch when A released it. If only C
# received that claim before B failed, C rejects A's claim indefinitely.
title: Wrong order, repaired on the source after the destination has failed
description: The source's old config epoch is sufficient only if no other node claims the slot.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: repair, to: A, send: CLUSTER SETSLOT 7 NODE A}

faults:
  - {crash: B, between-steps: [5, repair], restart: never}

servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]
  sometimes: [crashed]

expect:
  slot-has-owner: violated
  views-agree: holds
  crashed: reached
  valkey-8.0: {views-agree: violated}
