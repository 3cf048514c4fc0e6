# Two nodes each migrate a slot to a third node, in the documented order. No interleaving loses a
# slot or a key.
title: Two concurrent migrations to the same destination
description: Different slots can migrate concurrently if no node is both source and destination.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 2, slots: [7, anchor], keys: {7: 1}}    # anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}
  C: {epoch: 3, slots: [8, anchor], keys: {8: 1}}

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
      - {step: second 1, to: B, send: CLUSTER SETSLOT 8 IMPORTING C}
      - {step: second 2, to: C, send: CLUSTER SETSLOT 8 MIGRATING B}
      - {step: second 3, migrate-keys: 8, from: C, to: B}
      - {step: second 4, to: B, send: CLUSTER SETSLOT 8 NODE B}
      - {step: second 5, to: C, send: CLUSTER SETSLOT 8 NODE B}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [no-key-loss, slot-has-owner]
  sometimes: [procedure-done]

expect:
  no-key-loss: holds
  slot-has-owner: holds
  procedure-done: reached
