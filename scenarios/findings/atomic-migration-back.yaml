# Slot 3300 is migrated from A to B with SETSLOT, then back by atomic slot migration. After granting
# the slot to A, B receives a heartbeat from before the first migration, in which A still claims the
# slot. A Valkey 9 master treats any claim to a granted slot as the takeover, however old it is, so
# B ends the migration and deletes the keys. A never receives the grant.
title: A stale heartbeat arrives during the handover
description: Wait for the cluster to converge before migrating a slot back.
dialect: valkey-9
cluster:
  A: {epoch: 3, slots: [3300, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}
operators:
  first:
    fair: true
    steps:
      - {step: 1, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
      - {step: 2, to: A, send: CLUSTER SETSLOT 3300 MIGRATING B}
      - {step: 4, to: B, send: CLUSTER SETSLOT 3300 NODE B}
      - {step: 5, to: A, send: CLUSTER SETSLOT 3300 NODE B}
  second:
    fair: true
    wait-for: first
    steps:
      - {step: move-back, to: B, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE A}
check:
  always: [slot-has-owner]
  eventually-always: [views-agree]
expect: {slot-has-owner: violated, views-agree: violated}
