# C has lost its replica, so a spare replica of A migrates to it. C stalls before the first sync.
# The new replica is promoted without C's keys, and C resynchronizes from it.
title: A migrated replica is promoted before its first sync
description: Replica migration can replace a stalled master with a node that lacks its data.
dialect: redis-8

cluster:    # anchor: a slot that never migrates
  A: {slots: [anchor]}
  B: {slots: [anchor]}
  C: {slots: [15495, anchor], keys: {15495: [a]}}
  A1: {replica-of: A}
  A2: {replica-of: A}
  C1: {replica-of: C}

operator:
  fair: true
  steps:
    - {step: C1 failed, to: A1, send: CLUSTER NODES, until: failing C1, retries: unlimited}

faults:
  - {crash: C1, restart: never}
  - {pause: C, after-step: C1 failed}

max-delays: 0

check:
  always: [no-key-loss]

expect: {no-key-loss: violated}
