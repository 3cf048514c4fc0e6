# Two reshards from A start together, one to B and one to C. Both select A's lowest slots. The
# second SETSLOT MIGRATING overrides the first, so the key goes to C, while the first tool finds no
# keys and assigns the slot to B. Both nodes claim the slot. The higher config epoch wins, and the
# loser deletes the key.
# Safe alternative: new-masters-by-rebalance.yaml.
title: Two new masters are populated concurrently from the same source
description: Concurrent reshards from one source select the same slots.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [12182, anchor], keys: {12182: [foo]}}  # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operators:
  one:
    fair: true
    steps:
      - {step: first 1, to: B, send: CLUSTER SETSLOT 12182 IMPORTING A}
      - {step: first 2, to: A, send: CLUSTER SETSLOT 12182 MIGRATING B}
      - {step: first 3, migrate-keys: 12182, from: A, to: B}
      - {step: first 4, to: B, send: CLUSTER SETSLOT 12182 NODE B}
      - {step: first 5, to: A, send: CLUSTER SETSLOT 12182 NODE B}
  two:
    fair: true
    steps:
      - {step: second 1, to: C, send: CLUSTER SETSLOT 12182 IMPORTING A}
      - {step: second 2, to: A, send: CLUSTER SETSLOT 12182 MIGRATING C}
      - {step: second 3, migrate-keys: 12182, from: A, to: C}
      - {step: second 4, to: C, send: CLUSTER SETSLOT 12182 NODE C}
      - {step: second 5, to: A, send: CLUSTER SETSLOT 12182 NODE C}

max-delays: 1

check:
  always: [no-key-loss]

expect:
  no-key-loss: violated
