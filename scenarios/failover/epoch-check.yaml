# The operator sends step 5 only when all nodes know the new owner and its config epoch. The source
# releases the slot earlier, when it receives the claim. See docs/howto/migrate-under-failover.md.
title: Epoch checks before step 5
description: One crash and an automatic failover can lose the keys of the slot.
dialect: [redis-8]    # the nightly tests cover the other dialects

cluster:    # anchor: a slot that never migrates
  A: {slots: [12182, anchor], keys: {12182: [foo]}}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

operator:
  fair: true
  retries: unlimited
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 12182 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 12182 MIGRATING B}
    - {step: 3, migrate-keys: 12182, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 12182 NODE B}
    - {step: poll B, to: B, send: CLUSTER NODES, until: owner 12182 B}
    - {step: poll A, to: A, send: CLUSTER NODES,
       expect: [owner 12182 B, knows-epoch B], on-error: retry}
    - {step: poll C, to: C, send: CLUSTER NODES,
       expect: [owner 12182 B, knows-epoch B], on-error: retry}
    - {step: poll A1, to: A1, send: CLUSTER NODES,
       expect: [owner 12182 B, knows-epoch B], on-error: retry}
    - {step: poll B1, to: B1, send: CLUSTER NODES,
       expect: [owner 12182 B, knows-epoch B], on-error: retry}
    - {step: poll C1, to: C1, send: CLUSTER NODES,
       expect: [owner 12182 B, knows-epoch B], on-error: retry}
    - {step: 5, to: A, send: CLUSTER SETSLOT 12182 NODE B}

servers: {persist-keys: true}

faults:
  - {crash: any}

max-delays: 0

check:
  always: [one-owner, no-key-loss]

expect:
  one-owner: violated
  no-key-loss: violated
