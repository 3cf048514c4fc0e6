# Same as lower-epoch-without-import-mark.yaml, but the source sends heartbeats to the destination.
# A heartbeat sent before step 5 arrives after step 4 and makes the destination release the slot,
# leaving it unowned. Tracking owners that stopped claiming a slot does not help, because the stale
# claim is the latest message that the destination has from the source.
title: Reassignment without IMPORTING, with a stale heartbeat from the source
description: A claim without an epoch bump can lose to a single stale heartbeat.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 2, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  fair: true
  steps:
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}

check:
  leads-to: [{procedure-done: views-agree}]
  sometimes: [procedure-done]

expect:
  procedure-done: reached
  procedure-done leads to views-agree: violated
