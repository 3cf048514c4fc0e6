# Migrates a slot with one key between two masters that have one replica each. The scenario has no
# faults; `slotlab crash-points` injects a crash of each node in turn. To bound the state space, the
# bystander is omitted.
title: Documented order with a key and replicas
description: Replicas track the keys and the slot. Use crash-points to see the effect of failover.
dialect: [redis-7.0, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor], keys: {7: 1}}  # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}                     # the destination
  A1: {replica-of: A}
  B1: {replica-of: B}

operator:
  fair: true
  on-no-reply: stop
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner, no-key-loss]
  sometimes: [procedure-done]

expect:
  slot-has-owner: holds
  one-owner: holds
  no-key-loss: holds
  procedure-done: reached
