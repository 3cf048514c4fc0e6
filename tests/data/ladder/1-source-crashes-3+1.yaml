# No violation with up to 1 delay. With more, one-owner is violated transiently: A1 counts late
# votes for its first election in its second, and gets the same epoch as B.
title: Documented order, 3+1 nodes, crash of the source
dialect: redis-7.2

cluster:
  A: {epoch: 1, slots: [7, anchor], id: "0101010101010101010101010101010101010101"}
  B: {epoch: 2, slots: [anchor], id: "0202020202020202020202020202020202020202"}
  C: {epoch: 3, slots: [anchor], id: "0303030303030303030303030303030303030303"}
  A1: {replica-of: A, id: "0404040404040404040404040404040404040404"}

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
  - {crash: A}

check:
  always: [slot-has-owner, one-owner]
  sometimes: [promoted]

expect:
  slot-has-owner: holds
  one-owner: holds
  promoted: reached
