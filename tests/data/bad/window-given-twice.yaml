title: A bad file
description: Invalid input for the loader tests.
dialect: redis-7.0
cluster:
  A: {epoch: 1, slots: [7, anchor]}
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
faults:
  - {crash: B, between-steps: [3, 4], after-step: 2}
check:
  always: [slot-has-owner]
expect: {slot-has-owner: holds}
