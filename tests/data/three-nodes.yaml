# Like serve/three-nodes, but with few keys, so that a program needs few commands.
title: Three masters for testing a migration tool
description: The documented order, as a migration tool must implement it.
dialect: redis-8

cluster:    # anchor: a slot that never migrates
  # `redis-cli --cluster reshard` takes the lowest slots first.
  A: {slots: [0, 3300, anchor], keys: {0: ["{06S}1", "{06S}2"], 3300: ["{b}1", "{b}2"]}}
  B: {slots: [anchor]}
  C: {slots: [anchor]}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 3300 MIGRATING B}
    - {step: 3, migrate-keys: 3300, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 3300 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 3300 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 3300 NODE B}

servers: {persist-keys: true, node-timeout-ms: 2000}

check:
  always: [slot-has-owner, no-key-loss]
  sometimes: [procedure-done]

expect:
  slot-has-owner: holds
  no-key-loss: holds
  procedure-done: reached
