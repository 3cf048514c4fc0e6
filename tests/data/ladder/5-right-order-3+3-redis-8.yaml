# one-owner: the destination is failed over, restarts and bumps its epoch to that of its successor
# (0 delays). slot-has-owner: C1 misses both the migration and the failover of the source, then
# sends B an UPDATE that removes the slot. This also violates views-agree. It needs several slow
# links, so only the guided walks find it.
title: Documented order, 3+3 nodes, one crash, Redis 8
dialect: redis-8

cluster:
  A: {slots: [7, anchor]}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

servers: {failure-detection: true}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {crash: any}

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree]
  sometimes: [promoted]

expect:
  slot-has-owner: violated
  one-owner: violated
  views-agree: violated
  promoted: reached
