# Step 5 is omitted, so the source learns the new owner from the cluster bus. All nodes
# agree on the owner, but the source stays in the migrating state indefinitely. If it regains the
# slot, it will redirect requests for all missing keys. Valkey 8 clears the migrating state when the
# owner changes.
title: The migrating state remains after the migration
description: Step 5 is required even though gossip propagates the new owner.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0, redis-7.0+bus-clears-migrating]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}

check:
  always: [slot-has-owner]
  eventually-always: [views-agree, no-open-slots]
  leads-to: [{procedure-done: no-open-slots}]
  sometimes: [procedure-done]

expect:
  slot-has-owner: holds
  views-agree: holds
  no-open-slots: violated
  procedure-done leads to no-open-slots: violated
  procedure-done: reached
  valkey-8.0: {no-open-slots: holds, procedure-done leads to no-open-slots: holds}
  redis-7.0+bus-clears-migrating:
    no-open-slots: holds
    procedure-done leads to no-open-slots: holds
