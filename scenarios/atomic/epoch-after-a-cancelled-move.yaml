# The migration is cancelled on the source after the handover was granted, so the destination still
# takes ownership. The source has meanwhile bumped its config epoch and rejects the destination's
# claim.
title: Epoch bump after a cancelled migration
description: BUMPEPOCH is unsafe on a source whose migration has just been cancelled.
dialect: valkey-9
cluster:
  A: {epoch: 1, slots: [3300, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
operator:
  fair: true
  steps:
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B}
    - {step: cancel, to: A, send: CLUSTER CANCELSLOTMIGRATIONS}
    - {step: bump-epoch, to: A, send: CLUSTER BUMPEPOCH}
clients:
  sessions:
    c: {program: ["SET {b}1 new", "GET {b}1"], map: {3300: B}}
check:
  always: [slot-has-owner, no-lost-writes]
  eventually-always: [views-agree]
expect: {slot-has-owner: holds, no-lost-writes: violated, views-agree: holds}
