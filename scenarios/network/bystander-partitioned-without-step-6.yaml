# B and C are permanently partitioned from each other. A's heartbeats show that A no longer claims
# the slot, but do not name the new owner. C maps the slot to A indefinitely.
title: A partitioned bystander with step 6 omitted
description: A heartbeat carries only its sender's slots, so the bystander needs step 6.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {partition: [B, C], heals: never}

network: {streams: 1}  # keeps the search exhaustive
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]

expect: {slot-has-owner: holds, views-agree: violated}
