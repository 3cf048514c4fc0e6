# Three masters with one replica each, for connecting real clients and tools through `slotlab
# serve`. On request, the operator migrates slot 3300, which holds all keys with the hash tag {b}.
# When served, the nodes cover all 16384 slots and detect a failure after two seconds. The checks
# here only confirm that the procedure can complete.
title: Six nodes for client testing
description: Shows a slot migration from a client's point of view.
dialect: redis-8

cluster:
  A: {slots: [3300, anchor]}    # the source; anchor: a slot that never migrates
  B: {slots: [anchor]}          # the destination
  C: {slots: [anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 3300 MIGRATING B}
    - {step: 3, migrate-keys: 3300, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 3300 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 3300 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 3300 NODE B}

servers: {persist-keys: true, node-timeout-ms: 2000}

max-delays: 1

check:
  always: [slot-has-owner]
  sometimes: [procedure-done]

expect:
  slot-has-owner: holds
  procedure-done: reached
