# Runs the documented procedure on three masters with one replica each. Any one node may crash and
# restart, any one link may be partitioned and heal, and the operator may abort. Each of the two
# connections between a pair of nodes may have two heartbeats in flight. The search is inconclusive
# within the default limits and runs only if this file is named explicitly. It is a workload for the
# exhaustive search, so failover is disabled. With failover, both invariants are violated; see
# scenarios/failover.
title: Three masters and three replicas with a crash and a partition
description: Without failover, the documented order should tolerate a restart and a partition.
dialect: [redis-7.0, redis-3.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

operator:
  may-abort: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

servers: {failure-detection: false}
network: {streams: 2, max-heartbeats-in-flight: 2}

faults:
  - {crash: any, max: 1, restart: anytime}
  - {partition: any, max: 1, heals: anytime}

check:
  always: [slot-has-owner, one-owner]
  sometimes: [crashed, partitioned, owner-changed, procedure-done]

expect:
  slot-has-owner: holds
  one-owner: holds
  crashed: reached
  partitioned: reached
  owner-changed: reached
  procedure-done: reached
  # B can reply to step 4 before it saves. After a restart, it lacks the slot until it hears from A.
  valkey-8.0: {slot-has-owner: violated}
