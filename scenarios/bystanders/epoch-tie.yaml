# If a bystander has the same config epoch as the source, collision resolution creates a new epoch
# when the two exchange heartbeats. That affects every node, so the bystander cannot be pruned.
title: A bystander with the source's config epoch
description: Bystander reduction must keep a node whose epoch collides with an involved master's.
dialect: redis-7.0
cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 1, slots: [anchor]}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
check:
  always: [slot-has-owner]
expect: {slot-has-owner: violated}
