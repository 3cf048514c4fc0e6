# Until the source receives the new owner's claim, it pauses writes but still serves reads. The data
# may already have changed on the destination.
title: Stale reads during the handover
description: A client can read an outdated value from the source during the handover.
dialect: valkey-9
cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
operator:
  fair: true
  steps:
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B}
clients:
  sessions:
    writer: {program: ["SET {b}1 new"]}
    reader: {program: ["GET {b}1"], map: {3300: A}}
check:
  always: [slot-has-owner, linearizable]
  eventually-always: [views-agree]
expect: {slot-has-owner: holds, linearizable: violated, views-agree: holds}
