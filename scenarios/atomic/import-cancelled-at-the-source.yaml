# CANCEL on the source returns 1 even if the slot has already been handed over. The source continues
# to serve the slot, while the destination either takes ownership anyway or restarts the import.
title: Import cancelled on the source
description: A Redis 8 migration must be cancelled on the destination.
dialect: redis-8
cluster:
  A: {epoch: 1, slots: [3300, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
operator:
  fair: true
  steps:
    - {step: move, to: B, send: CLUSTER MIGRATION IMPORT 3300 3300}
    - {step: cancel, to: A, send: CLUSTER MIGRATION CANCEL ALL}
clients:
  sessions:
    c: {program: ["SET {b}1 new", "GET {b}1"]}
check:
  always: [slot-has-owner, no-lost-writes]
  eventually-always: [views-agree]
expect: {slot-has-owner: holds, no-lost-writes: violated, views-agree: holds}
