# The second reshard starts as soon as the first has finished. At that point, its destination may
# not know yet that its source has bumped its config epoch.
title: Two back-to-back reshards
description: Sequential reshards are safe only after the first has propagated to all nodes.
dialect: [redis-7.0, valkey-8.0]
cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [8, anchor], keys: {8: 1}}
  C: {epoch: 3, slots: [anchor]}
operators:
  first: {tool: reshard 7.0, slot: 7, from: A, to: B, fair: true}
  second: {tool: reshard 7.0, slot: 8, from: B, to: C, fair: true, wait-for: first}
max-delays: 1
check:
  always: [slot-has-owner, no-key-loss]
expect: {slot-has-owner: violated, no-key-loss: violated}
