# one-owner: the destination is failed over, restarts and bumps its epoch to that of its successor
# (0 delays). slot-has-owner: C1 misses both the migration and the failover of the source, then
# sends B an UPDATE that removes the slot. This also violates views-agree. It needs several slow
# links, so only the guided walks find it.
title: Documented order, 3+3 nodes, one crash, Redis 8
dialect: redis-8

cluster:
  A: {epoch: 1, slots: [7, anchor], id: "0101010101010101010101010101010101010101"}
  B: {epoch: 2, slots: [anchor], id: "0202020202020202020202020202020202020202"}
  C: {epoch: 3, slots: [anchor], id: "0303030303030303030303030303030303030303"}
  A1: {replica-of: A, id: "0404040404040404040404040404040404040404"}
  B1: {replica-of: B, id: "0505050505050505050505050505050505050505"}
  C1: {replica-of: C, id: "0606060606060606060606060606060606060606"}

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
