# Redis 8: the source does not receive the destination's claim. It pauses writes until the timeout
# (10 s by default), then resumes serving the slot. The writes that it acknowledges before the claim
# arrives are lost.
title: A partition hides the completed import from the source
description: A partition of the cluster bus alone can lose writes after a handover.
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
    c: {program: ["SET {b}1 new"]}
faults:
  - {partition: [B, A], symmetric: false, max: 1}
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, no-lost-writes]
expect: {slot-has-owner: holds, no-lost-writes: violated}
