# The write pause on the source is not limited to the migrating slot. If the destination crashes
# during the handover, the pause lasts until the timeout (10 s by default).
title: The handover of one slot pauses all writes
description: During the handover, the source blocks writes to all of its slots.
dialect: valkey-9
cluster:
  A: {epoch: 1, slots: [3300, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
operator:
  fair: true
  steps:
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B}
faults:
  - {crash: B, max: 1}
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  sometimes: [writes-paused]
expect: {slot-has-owner: holds, writes-paused: reached}
