# A1 still has the votes and the epoch of its first election, so it promotes itself without a new
# one. A has a greater config epoch and demotes it again. The writes that A1 acknowledged are lost.
title: Three manual failovers back and forth
description: The third failover reuses the votes and the epoch of the first, and is undone.
dialect: [redis-8, valkey-9, redis-8-votes-survive-reparenting]    # -rule: without that rule

cluster:
  A: {slots: [3300, anchor]}    # anchor: a slot that never migrates
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}

operator:
  fair: true
  retries: unlimited
  steps:
    - {step: first, to: A1, send: CLUSTER FAILOVER}
    - {step: wait for A, to: A, send: INFO replication, until: "contains link_status:up"}
    - {step: second, to: A, send: CLUSTER FAILOVER}
    - {step: wait for A1, to: A1, send: INFO replication, until: "contains link_status:up"}
    - {step: third, to: A1, send: CLUSTER FAILOVER}

clients:
  sessions:
    writer: {program: [SET b 1]}

max-delays: 0

check:
  always: [no-lost-writes]

expect:
  no-lost-writes: holds
  redis-8: {no-lost-writes: violated}
