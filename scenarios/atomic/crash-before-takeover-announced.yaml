# The destination takes ownership and crashes before any node receives its claim. The source times
# out and resumes serving the slot. The destination then restarts with a higher config epoch and
# stale data.
title: The destination crashes before announcing its ownership
description: A destination crash immediately after the handover loses later writes.
dialect: valkey-9
cluster:
  A: {epoch: 1, slots: [3300, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
operator:
  fair: true
  steps:
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B}
clients:
  sessions:
    c: {program: ["SET {b}1 new", "GET {b}1"]}
faults:
  - {crash: B, max: 1}
servers: {persist-keys: true, failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, no-lost-writes]
  eventually-always: [views-agree]
expect: {slot-has-owner: holds, no-lost-writes: violated, views-agree: holds}
