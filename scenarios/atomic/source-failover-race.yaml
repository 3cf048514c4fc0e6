# Redis 8: A has handed the slot over to B. Before B takes ownership, A's replica A1 is promoted by
# FAILOVER TAKEOVER and bumps its config epoch. B is unaware of this and picks the same epoch, so
# both own the slot. The node with the smaller ID wins the epoch collision, and the writes that the
# other acknowledged are lost.
title: The source's replica and the destination both claim the slot
description: FAILOVER TAKEOVER is unsafe in a shard that is exporting slots.
dialect: redis-8
cluster:
  A: {epoch: 2, slots: [3300, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}
  A1: {replica-of: A}
operator:
  fair: true
  steps:
    - {step: move, to: B, send: CLUSTER MIGRATION IMPORT 3300 3300}
    - {step: failover, to: A1, send: CLUSTER FAILOVER TAKEOVER}
max-delays: 1
check:
  always: [one-owner]
expect: {one-owner: violated}
