# no-key-loss: the destination crashes before its replica has the key (0 delays). one-owner: the
# destination is failed over, restarts and bumps its epoch to that of its successor (0 delays).
# slot-has-owner: C1 misses both the migration and the failover of the source, then sends B an
# UPDATE that removes the slot. The guided walks find this run. It implies the violation of
# views-agree.
title: Atomic slot migration, 3+3 nodes, one crash
dialect: valkey-9

cluster:
  A: {epoch: 1, slots: [12182, anchor], keys: {12182: [foo]},
      id: "0101010101010101010101010101010101010101"}
  B: {epoch: 2, slots: [anchor], id: "0202020202020202020202020202020202020202"}
  C: {epoch: 3, slots: [anchor], id: "0303030303030303030303030303030303030303"}
  A1: {replica-of: A, id: "0404040404040404040404040404040404040404"}
  B1: {replica-of: B, id: "0505050505050505050505050505050505050505"}
  C1: {replica-of: C, id: "0606060606060606060606060606060606060606"}

servers: {failure-detection: true}

operator:
  fair: true
  steps:
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 12182 12182 NODE B}

faults:
  - {crash: any}

check:
  always: [slot-has-owner, one-owner, no-key-loss]
  eventually-always: [views-agree]
  sometimes: [promoted]

expect:
  slot-has-owner: violated
  one-owner: violated
  no-key-loss: violated
  views-agree: violated
  promoted: reached
