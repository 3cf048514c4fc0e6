# Runs the two migrations of moves-both-ways.yaml sequentially. Before the second one, the operator
# polls A until it reports the epoch that B created at the end of the first.
title: Two masters exchange slots sequentially
description: Migrations in opposite directions are safe if they run one at a time.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 2, slots: [7, anchor], keys: {7: 1}}    # anchor: a slot that never migrates
  B: {epoch: 1, slots: [12182, anchor], keys: {12182: [foo]}}

operator:
  fair: true
  steps:
    - {step: first 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: first 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: first 3, migrate-keys: 7, from: A, to: B}
    - {step: first 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: first 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: wait, to: A, send: CLUSTER INFO, until: contains current_epoch:3, retries: unlimited}
    - {step: 1, to: A, send: CLUSTER SETSLOT 12182 IMPORTING B}
    - {step: 2, to: B, send: CLUSTER SETSLOT 12182 MIGRATING A}
    - {step: 3, migrate-keys: 12182, from: B, to: A}
    - {step: 4, to: A, send: CLUSTER SETSLOT 12182 NODE A}
    - {step: 5, to: B, send: CLUSTER SETSLOT 12182 NODE A}

check:
  always: [no-key-loss, slot-has-owner]
  eventually-always: [procedure-terminates, views-agree]
  sometimes: [procedure-done]

expect:
  no-key-loss: holds
  slot-has-owner: holds
  procedure-terminates: holds
  views-agree: holds
  procedure-done: reached
