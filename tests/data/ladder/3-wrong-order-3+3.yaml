# The case that the SETSLOT documentation warns of, with a real election. Both violations need 0
# delays. `holds` means that no counterexample is known.
title: Wrong order, 3+3 nodes, permanent crash of the destination
dialect: redis-7.2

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
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {crash: B, restart: never}

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree]
  sometimes: [promoted-and-unowned]

expect:
  slot-has-owner: violated
  one-owner: holds
  views-agree: violated
  promoted-and-unowned: reached
