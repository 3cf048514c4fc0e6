title: A takeover at the source, with nobody silent
teaches: A restriction that decides the verdict belongs in the verdict.
dialect: redis-7.0

cluster:
  A: {epoch: 2, slots: [7, home]}
  B: {epoch: 1, slots: [home]}
  A1: {replica of: A}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: force, to: A1, send: CLUSTER FAILOVER TAKEOVER}

check:
  always: [owned]

expect: {owned: violated}
