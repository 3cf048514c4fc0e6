# CANCELSLOTMIGRATIONS replies OK at any time, even if the message that grants the slot to the
# destination is already in flight. The grant is not revoked: the source continues to serve the
# slot, and the destination takes ownership.
title: Cancellation after the handover is granted
description: An OK reply to a cancellation does not guarantee that the source keeps the slot.
dialect: valkey-9
cluster:
  A: {epoch: 1, slots: [3300, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
operator:
  fair: true
  steps:
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B}
    - {step: cancel, to: A, send: CLUSTER CANCELSLOTMIGRATIONS, on-error: continue}
clients:
  sessions:
    c: {program: ["SET {b}1 new", "GET {b}1"]}
check:
  always: [slot-has-owner, no-lost-writes]
  eventually-always: [views-agree]
expect: {slot-has-owner: holds, no-lost-writes: violated, views-agree: holds}
