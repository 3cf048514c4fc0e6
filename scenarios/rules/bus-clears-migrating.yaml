# Step 5 is omitted, and the source learns the new owner from the cluster bus.
title: Migrating state after an ownership change through gossip
description: Without step 5, only the bus-clears-migrating rule clears the migrating state.
dialect: [redis-7.0, redis-7.0+bus-clears-migrating]    # +rule: with that rule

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
  leads-to: [{procedure-done: no-open-slots}]

expect:
  procedure-done leads to no-open-slots: violated
  redis-7.0+bus-clears-migrating: {procedure-done leads to no-open-slots: holds}
