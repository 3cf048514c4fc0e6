# Runs the two migrations of two-reshards-at-once.yaml sequentially. Before the second one, the
# operator polls O until it reports the epoch that D created at the end of the first.
title: Two sequential reshards
description: Wait until all nodes report the same current epoch before the next migration.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [8, anchor]}    # anchor: a slot that never migrates
  D: {epoch: 2, slots: [12182, anchor], keys: {12182: [foo]}}
  O: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: first 1, to: D, send: CLUSTER SETSLOT 8 IMPORTING S}
    - {step: first 2, to: S, send: CLUSTER SETSLOT 8 MIGRATING D}
    - {step: first 4, to: D, send: CLUSTER SETSLOT 8 NODE D}
    - {step: first 5, to: S, send: CLUSTER SETSLOT 8 NODE D}
    - {step: wait, to: O, send: CLUSTER INFO, until: contains current_epoch:4, retries: unlimited}
    - {step: 1, to: O, send: CLUSTER SETSLOT 12182 IMPORTING D}
    - {step: 2, to: D, send: CLUSTER SETSLOT 12182 MIGRATING O}
    - {step: 3, migrate-keys: 12182, from: D, to: O}
    - {step: 4, to: O, send: CLUSTER SETSLOT 12182 NODE O}
    - {step: 5, to: D, send: CLUSTER SETSLOT 12182 NODE O}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [no-key-loss, slot-has-owner]
  eventually-always: [views-agree]
  sometimes: [procedure-done]

expect:
  no-key-loss: holds
  slot-has-owner: holds
  views-agree: holds
  procedure-done: reached
