# Step 5 runs before step 4, and the operator aborts between them. The source stops
# claiming the slot, the destination never starts, and all other nodes point to one of the two.
# Heartbeats cannot repair this because no node claims the slot. In Valkey 8, the importing node
# takes ownership automatically.
title: The destination never receives SETSLOT NODE
description: Shows which server versions recover from an abort in the wrong order.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  may-abort: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]
  sometimes: [operator-aborted, procedure-done]

expect:
  slot-has-owner: violated
  views-agree: violated
  valkey-8.0: {views-agree: holds}
  operator-aborted: reached
  procedure-done: reached
