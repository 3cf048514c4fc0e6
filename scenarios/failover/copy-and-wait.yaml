# The source keeps the key until B1 has a copy. This does not protect the transfer of ownership. See
# docs/howto/migrate-under-failover.md.
title: MIGRATE COPY, WAIT, then MIGRATE
description: One crash and an automatic failover can give a slot two owners.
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
    - {step: copy, to: A, send: MIGRATE B foo 0 60000 COPY}
    - {step: asking, to: B, send: ASKING}
    - {step: write, to: B, send: "SET {foo}:barrier 1"}
    - {step: wait, to: B, send: WAIT 1 0}
    - {step: 3, migrate-keys: 12182, from: A, to: B, replace: true}
    - {step: 4, to: B, send: CLUSTER SETSLOT 12182 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 12182 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 12182 NODE B}

servers: {persist-keys: true}

faults:
  - {crash: any}

max-delays: 0

check:
  always: [one-owner]

expect:
  one-owner: violated
