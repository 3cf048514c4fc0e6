# B hands slot 3300 over to C by atomic slot migration and pauses writes. Meanwhile a tool migrates
# slot 7365 from C to B. Its MIGRATE is a write on B and waits for the pause to end. C is blocked on
# the reply, so it cannot take ownership, which would end the pause. Only a timeout breaks the
# deadlock. In addition, as in two-reshards-at-once.yaml, B may complete its import before it learns
# C's new config epoch.
title: A reshard overlaps an atomic slot migration in the opposite direction
description: Concurrent migrations in opposite directions are unsafe with either mechanism.
dialect: redis-8

cluster:
  B: {epoch: 2, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  C: {epoch: 1, slots: [7365, anchor], keys: {7365: ["{c}1"]}}

operators:
  servers:
    fair: true
    steps:
      - {step: import, to: C, send: CLUSTER MIGRATION IMPORT 3300 3300}
  tool:
    fair: true
    steps:
      - {step: 1, to: B, send: CLUSTER SETSLOT 7365 IMPORTING C}
      - {step: 2, to: C, send: CLUSTER SETSLOT 7365 MIGRATING B}
      - {step: 3, migrate-keys: 7365, from: C, to: B}
      - {step: 4, to: B, send: CLUSTER SETSLOT 7365 NODE B}
      - {step: 5, to: C, send: CLUSTER SETSLOT 7365 NODE B}

check:
  always: [slot-has-owner]
  eventually-always: [procedure-terminates]
  sometimes: [procedure-done]

expect:
  slot-has-owner: violated
  procedure-terminates: violated
  procedure-done: reached
