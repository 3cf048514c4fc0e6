# Reported as redis/redis#6339 and valkey-io/valkey#445. The source has released the slot. The
# destination fails permanently before its replica learns the new owner, and the replica is elected
# without the slot. This requires that the voters know no higher epoch for D than D1 does; otherwise
# see destination-dies-and-no-election-succeeds.yaml. Valkey 8 runs SETSLOT on the replicas first.
# That is sufficient only without heartbeats from S to D1, which
# valkey-stale-heartbeat-reverts-setslot.yaml allows.
title: The destination fails before its replica learns of the migration
description: SETSLOT must be applied on the replicas before their master.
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

network: {suppress-heartbeats: [[S, D1]]}

max-delays: 2

check:
  leads-to: [{promoted: slot-has-owner}]
  sometimes: [promoted]

expect:
  promoted: reached
  promoted leads to slot-has-owner: violated
  valkey-8.0: {promoted leads to slot-has-owner: holds}
