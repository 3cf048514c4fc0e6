# Step 6 runs before step 4. If nodes do not record that an owner does not claim its slot
# (owner_not_claiming_slot), the bystander keeps mapping the slot to B for as long as step 4 is
# delayed.
title: Without tracking of owners that stopped claiming a slot
description: The not-claiming bit lets a bystander recover from a premature SETSLOT NODE.
dialect: [redis-7.0, redis-7.0-not-claiming-remembered]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]

expect:
  slot-has-owner: holds
  views-agree: holds
  redis-7.0-not-claiming-remembered: {views-agree: violated}
