title: A dead master's slot is reassigned at the masters only
teaches: Replicas that are left out can disagree forever.
dialect: [redis-7.2, redis-8, valkey-9]

cluster:
  A: {slots: [home]}
  B: {slots: [home]}
  C: {slots: [7, home]}
  A1: {replica of: A}
  B1: {replica of: B}

operator:
  fair: on
  steps:
    - {step: 1, to: A, send: CLUSTER SETSLOT 7 NODE A}
    - {step: 2, to: B, send: CLUSTER SETSLOT 7 NODE A}

faults:
  - {crash: C, restart: never, before step: 1}

check:
  leads to: [{crashed: agreed}]

expect: {crashed leads to agreed: violated}
