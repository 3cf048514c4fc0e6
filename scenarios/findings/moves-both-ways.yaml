# MIGRATE blocks a node until the target replies, and here the target is blocked in its own MIGRATE.
# On real servers the tool's 60 s timeout ends the deadlock, long after the rest of the cluster
# considers both nodes failed.
# Safe alternative: there-and-then-back.yaml.
title: Two masters migrate slots to each other
description: Concurrent migrations in opposite directions between two nodes can deadlock.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor], keys: {7: 1}}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [12182, anchor], keys: {12182: [foo]}}

operators:
  there:
    fair: true
    steps:
      - {step: forward 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
      - {step: forward 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
      - {step: forward 3, migrate-keys: 7, from: A, to: B}
      - {step: forward 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
      - {step: forward 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
  back:
    fair: true
    steps:
      - {step: back 1, to: A, send: CLUSTER SETSLOT 12182 IMPORTING B}
      - {step: back 2, to: B, send: CLUSTER SETSLOT 12182 MIGRATING A}
      - {step: back 3, migrate-keys: 12182, from: B, to: A}
      - {step: back 4, to: A, send: CLUSTER SETSLOT 12182 NODE A}
      - {step: back 5, to: B, send: CLUSTER SETSLOT 12182 NODE A}

check:
  eventually-always: [procedure-terminates]
  sometimes: [procedure-done]

expect:
  procedure-terminates: violated
  procedure-done: reached
