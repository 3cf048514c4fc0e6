# Redis 8: B's replica B1 is promoted by FAILOVER TAKEOVER and serves B's slots with a new config
# epoch. Before B learns of this, it completes the import and bumps its config epoch to the same
# value, so it claims all its old slots again. If B has the smaller node ID, it wins the epoch
# collision, and the writes that B1 acknowledged are lost.
title: A replaced destination master reclaims all slots of its shard
description: FAILOVER TAKEOVER is unsafe in a shard that is importing slots.
dialect: redis-8
cluster:
  A: {epoch: 2, slots: [3300, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 1, slots: [7, anchor]}
  B1: {replica-of: B}
operator:
  fair: true
  steps:
    - {step: move, to: B, send: CLUSTER MIGRATION IMPORT 3300 3300}
    - {step: failover, to: B1, send: CLUSTER FAILOVER TAKEOVER}
max-delays: 1
check:
  always: [one-owner]
expect: {one-owner: violated}
