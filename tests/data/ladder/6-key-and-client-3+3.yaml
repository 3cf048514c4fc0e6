# no-key-loss, no-lost-writes: replication is asynchronous (0 delays). slot-has-owner: C1 misses
# both the migration and the failover of the source, then sends B an UPDATE that removes the slot.
# The guided walks find this run.
title: Documented order with a key and a client, 3+3 nodes, one crash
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
    - {step: 1, to: B, send: CLUSTER SETSLOT 12182 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 12182 MIGRATING B}
    - {step: 3, migrate-keys: 12182, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 12182 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 12182 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 12182 NODE B}

clients:
  sessions:
    app: {program: [SET foo 1, GET foo], map: {12182: A}}

faults:
  - {crash: any}

check:
  always: [slot-has-owner, no-key-loss, no-lost-writes]
  sometimes: [promoted]

expect:
  slot-has-owner: violated
  no-key-loss: violated
  no-lost-writes: violated
  promoted: reached
