# Only the destination has a replica. In valkey-8.0, the slot can stay open after the procedure.
title: Documented order with a replica of the destination
description: Checks how a replica of the destination affects a migration without faults.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander
  B1: {replica-of: B}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

max-delays: 2

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree, no-open-slots, state-ok]
  sometimes: [procedure-done]

expect:
  slot-has-owner: holds
  one-owner: holds
  views-agree: holds
  no-open-slots: holds
  state-ok: holds
  procedure-done: reached
  valkey-8.0: {no-open-slots: violated}
