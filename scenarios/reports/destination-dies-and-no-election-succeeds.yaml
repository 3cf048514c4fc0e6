# Reported as valkey-io/valkey#2169 and redis/redis#9548. Same as
# destination-dies-before-its-replica-learns.yaml, but a voter knows D's new config epoch and D1
# does not. The voter denies its vote because D1 claims D's slots with the old epoch. Up to Redis
# 7.2, D1's next heartbeat triggers an UPDATE with the new epoch and slot, after which D1 can be
# elected. Valkey 8 sends no UPDATE to replicas, so D's slots stay unavailable. In Valkey 9, a
# voter that denies its vote sends the UPDATE.
title: The destination fails and no election succeeds
description: A replica that is denied votes for a stale epoch needs an UPDATE to recover.
dialect: [redis-7.0, redis-7.2, valkey-8.0, valkey-9, valkey-9-denied-vote-updates]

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
  - {crash: D, max: 1, restart: never}

max-delays: 1

check:
  eventually-always: [failover-possible]
  sometimes: [promoted, failover-impossible]

expect:
  failover-possible: holds
  promoted: reached
  failover-impossible: reached
  valkey-8.0: {failover-possible: violated}
  valkey-9-denied-vote-updates: {failover-possible: violated}
