# The operator waits for B1 before step 4. MIGRATE has already deleted the key on the source by
# then. See docs/howto/migrate-under-failover.md.
title: WAIT after MIGRATE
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
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 12182 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 12182 MIGRATING B}
    - {step: 3, migrate-keys: 12182, from: A, to: B}
    - {step: asking, to: B, send: ASKING}
    - {step: write, to: B, send: "SET {foo}:barrier 1"}
    - {step: wait, to: B, send: WAIT 1 0}
    - {step: 4, to: B, send: CLUSTER SETSLOT 12182 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 12182 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 12182 NODE B}

servers: {persist-keys: true}

faults:
  - {crash: any}

max-delays: 0

check:
  always: [one-owner, no-key-loss]

expect:
  one-owner: violated
  no-key-loss: violated
