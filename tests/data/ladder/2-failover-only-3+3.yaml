# A control without a migration. No violation with up to 1 delay. `holds` means that no
# counterexample is known.
title: No migration, 3+3 nodes, one crash
dialect: redis-7.2

cluster:
  A: {epoch: 1, slots: [7, anchor], id: "0101010101010101010101010101010101010101"}
  B: {epoch: 2, slots: [anchor], id: "0202020202020202020202020202020202020202"}
  C: {epoch: 3, slots: [anchor], id: "0303030303030303030303030303030303030303"}
  A1: {replica-of: A, id: "0404040404040404040404040404040404040404"}
  B1: {replica-of: B, id: "0505050505050505050505050505050505050505"}
  C1: {replica-of: C, id: "0606060606060606060606060606060606060606"}

servers: {failure-detection: true}

faults:
  - {crash: any}

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree]
  sometimes: [promoted]

expect:
  slot-has-owner: holds
  one-owner: holds
  views-agree: holds
  promoted: reached
