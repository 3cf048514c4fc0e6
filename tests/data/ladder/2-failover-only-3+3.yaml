# A control without a migration. No violation with up to 1 delay. `holds` means that no
# counterexample is known.
title: No migration, 3+3 nodes, one crash
dialect: redis-7.2

cluster:
  A: {slots: [7, anchor]}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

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
