title: A failed master's slot is reassigned on the masters only
description: Replicas that bystander reduction would prune can disagree indefinitely.
dialect: [redis-7.2, redis-8, valkey-9]

cluster:
  A: {slots: [anchor]}
  B: {slots: [anchor]}
  C: {slots: [7, anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}

operator:
  fair: true
  steps:
    - {step: 1, to: A, send: CLUSTER SETSLOT 7 NODE A}
    - {step: 2, to: B, send: CLUSTER SETSLOT 7 NODE A}

faults:
  - {crash: C, restart: never, before-step: 1}

check:
  leads-to: [{crashed: views-agree}]

expect: {crashed leads to views-agree: violated}
