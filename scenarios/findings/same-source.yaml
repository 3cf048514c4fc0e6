# One node migrates a slot to each of two other nodes, in the documented order. No interleaving
# loses a slot or a key.
title: Two concurrent migrations from the same source
description: Different slots can migrate concurrently if no node is both source and destination.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 2, slots: [7, 8, anchor], keys: {7: 1, 8: 1}}    # anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operators:
  one:
    fair: true
    steps:
      - {step: first 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
      - {step: first 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
      - {step: first 3, migrate-keys: 7, from: A, to: B}
      - {step: first 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
      - {step: first 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
  two:
    fair: true
    steps:
      - {step: second 1, to: C, send: CLUSTER SETSLOT 8 IMPORTING A}
      - {step: second 2, to: A, send: CLUSTER SETSLOT 8 MIGRATING C}
      - {step: second 3, migrate-keys: 8, from: A, to: C}
      - {step: second 4, to: C, send: CLUSTER SETSLOT 8 NODE C}
      - {step: second 5, to: A, send: CLUSTER SETSLOT 8 NODE C}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [no-key-loss, slot-has-owner]
  sometimes: [procedure-done]

expect:
  no-key-loss: holds
  slot-has-owner: holds
  procedure-done: reached
