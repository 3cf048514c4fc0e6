title: A bad file
description: Invalid input for the loader tests.
dialect: redis-7.0
cluster:
  A: {epoch: 1, slots: [7, anchor]}
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
operator:
  steps: []
faults:
  - {crash: B, restart: anytime}
check:
  always: [slot-has-owner]
expect: {slot-has-owner: holds}
