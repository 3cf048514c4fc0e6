# Each pair of nodes has two connections, so an old heartbeat can arrive after a newer one. Stale
# claims have lower epochs and lose. A stale heartbeat without the slot makes the receiver
# temporarily record that the owner does not claim it. Reordering makes the state space very large.
title: Reordered heartbeats
description: Config epochs, not arrival order, determine slot ownership.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

network: {streams: 2, max-heartbeats-in-flight: 1}

check:
  always: [slot-has-owner, one-owner]

expect: {slot-has-owner: holds, one-owner: holds}
