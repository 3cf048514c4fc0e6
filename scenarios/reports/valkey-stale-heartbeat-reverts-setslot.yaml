# In Valkey, D1 executes step 4 before D, but does not learn D's new config epoch. A heartbeat that
# S sent before step 5 claims the slot with a higher epoch than D1 knows for D, so D1 maps the slot
# back to S. D then fails, and D1 is elected without the slot. The only difference from
# destination-dies-before-its-replica-learns.yaml is that S may send heartbeats to D1.
title: A stale heartbeat reverts a replicated SETSLOT
description: Replicating SETSLOT first is insufficient unless the new epoch is replicated too.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  S: {epoch: 2, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  D: {epoch: 1, slots: [anchor]}       # the destination
  O: {epoch: 3, slots: [anchor]}       # a bystander, and the second voter
  D1: {replica-of: D}

operator:
  fair: true
  steps:
    - {step: 1, to: D, send: CLUSTER SETSLOT 7 IMPORTING S}
    - {step: 2, to: S, send: CLUSTER SETSLOT 7 MIGRATING D}
    - {step: 4, to: D, send: CLUSTER SETSLOT 7 NODE D}
    - {step: 5, to: S, send: CLUSTER SETSLOT 7 NODE D}

faults:
  - {crash: D, max: 1, after-step: 5, restart: never}


max-delays: 1


check:
  sometimes: [promoted, promoted-and-unowned]

expect:
  promoted: reached
  promoted-and-unowned: reached
