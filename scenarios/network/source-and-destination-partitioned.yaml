# The link between A and B fails and later heals. In the meantime, no heartbeat carries B's claim to
# A, because a heartbeat lists only its sender's slots. The operator can still reach both nodes.
title: Partition between source and destination
description: A temporary partition delays convergence but violates no invariant.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  may-abort: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {partition: [A, B], max: 1, heals: anytime}

network: {streams: 1}  # keeps the search exhaustive
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree]
  sometimes: [partitioned, conflicting-claims]

expect:
  slot-has-owner: holds
  one-owner: holds
  views-agree: holds
  partitioned: reached
  conflicting-claims: reached
