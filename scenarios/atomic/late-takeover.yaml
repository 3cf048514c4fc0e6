# The destination is paused before it reads the handover grant, or before its new claim reaches the
# source. The source pauses writes until the timeout (10 s by default), then accepts them again.
# When the destination resumes, it owns the slot, and the writes that the source acknowledged in the
# meantime are lost.
title: The destination takes ownership after the source has timed out
description: Writes can be lost when a Valkey source's write pause expires, as its log warns.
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
  - {pause: B, max: 1}
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, no-lost-writes]
  eventually-always: [views-agree]
expect: {slot-has-owner: holds, no-lost-writes: violated, views-agree: holds}
