# B and C may be permanently partitioned. Step 6 gives C the new owner, but not its config epoch.
# After step 6, C receives a stale heartbeat from B without the slot and records that B does not
# claim it. A stale heartbeat from A then reclaims the slot, regardless of epochs. B's next
# heartbeat would correct this, but the link fails permanently first, so C maps the slot to A
# indefinitely. See also bystander-partitioned-without-step-6.yaml.
title: Stale heartbeats undo step 6
description: Delayed heartbeats can override SETSLOT NODE on a bystander.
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
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {partition: [B, C], heals: never}

network: {streams: 1}  # keeps the search exhaustive
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]
  sometimes: [partitioned]

expect: {slot-has-owner: holds, views-agree: violated, partitioned: reached}
