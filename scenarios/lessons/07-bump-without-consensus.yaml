# Lesson 7. The destination bumps its config epoch in step 4 even if all other nodes are permanently
# down. Unlike an election, the bump needs no votes.
title: Epoch bump without consensus
description: In step 4, the destination creates a new config epoch without consulting other nodes.
dialect: [redis-7.0, redis-3.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 3, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}       # the destination
  C: {epoch: 2, slots: [anchor]}       # a bystander

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {crash: [A, C], max: 2, between-steps: [2, 4], restart: never}

servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [one-owner, unique-epochs]
  eventually-always: [procedure-done, slot-has-owner]
  sometimes: [crashed, owner-changed]

expect:
  slot-has-owner: holds
  one-owner: holds
  unique-epochs: holds
  procedure-done: holds
  crashed: reached
  owner-changed: reached
