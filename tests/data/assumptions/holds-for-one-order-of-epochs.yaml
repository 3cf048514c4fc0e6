title: A takeover at a source with the greatest epoch
teaches: The order of the initial epochs is an assumption too.
dialect: redis-7.2

cluster:
  A: {epoch: 3, slots: [7, home]}
  B: {epoch: 2, slots: [home]}
  A1: {replica of: A}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: over, to: A1, send: CLUSTER FAILOVER TAKEOVER}

network: {silent: [A1]}

check:
  always: [one-owner]

expect: {one-owner: violated}
