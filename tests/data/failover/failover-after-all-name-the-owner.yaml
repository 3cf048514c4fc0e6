# All four nodes name the new owner, but C knows it from step 6 alone, and one late heartbeat of A
# reverts that.
title: A failover after all nodes have named the new owner
description: Naming the new owner is not enough; a node must also know its new config epoch.
dialect: [redis-8, valkey-9]

cluster:
  A: {epoch: 3, slots: [7, anchor]}
  B: {epoch: 1, slots: [anchor]}
  C: {epoch: 2, slots: [anchor]}
  A1: {replica-of: A}

operator:
  fair: true
  retries: unlimited
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}
    - {step: A agrees, to: A, send: CLUSTER NODES, until: contains connected 7 16382}
    - {step: B agrees, to: B, send: CLUSTER NODES, until: contains connected 7 16382}
    - {step: C agrees, to: C, send: CLUSTER NODES, until: contains connected 7 16382}
    - {step: A1 agrees, to: A1, send: CLUSTER NODES, until: contains connected 7 16382}
    - {step: over, to: A1, send: CLUSTER FAILOVER TAKEOVER}

check:
  always: [slot-has-owner]
  sometimes: [procedure-done]

expect: {slot-has-owner: violated, procedure-done: reached}
