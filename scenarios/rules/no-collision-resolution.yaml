# A and B start with the same config epoch. Without collision resolution, no bump races with step 4,
# so the migration is safe. However, if the operator never reaches step 4, the epochs stay equal
# indefinitely.
title: Without epoch collision resolution
description: Collision resolution keeps epochs distinct, but can break a concurrent migration.
dialect: [redis-7.0, redis-7.0-epoch-collision-resolved]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}       # the destination
  C: {epoch: 2, slots: [anchor]}       # a bystander

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

check:
  always: [slot-has-owner]
  eventually-always: [views-agree, unique-epochs]

expect:
  slot-has-owner: violated
  views-agree: violated
  unique-epochs: holds
  redis-7.0-epoch-collision-resolved:
    slot-has-owner: holds
    views-agree: holds
    unique-epochs: violated
