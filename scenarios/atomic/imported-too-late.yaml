# The destination is paused just after the source hands over the slot. The source pauses writes
# until the timeout (10 s by default), then accepts them again. When the destination resumes, it
# takes ownership, and the writes that the source acknowledged in the meantime are lost.
title: The import completes after the source has timed out
description: A Redis 8 destination takes ownership even if the source has aborted the migration.
dialect: redis-8
cluster:
  A: {epoch: 1, slots: [3300, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
operator:
  fair: true
  steps:
    - {step: move, to: B, send: CLUSTER MIGRATION IMPORT 3300 3300}
clients:
  sessions:
    c: {program: ["SET {b}1 new", "GET {b}1"]}
faults:
  - {pause: B, max: 1}
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, no-lost-writes]
  eventually-always: [views-agree]
expect: {slot-has-owner: holds, no-lost-writes: violated, views-agree: holds}
