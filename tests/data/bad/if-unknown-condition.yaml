title: t
description: t
cluster:
  A: {slots: [7, 1-3], keys: {7: ["k{41432}"]}}
  B: {}
operator:
  steps:
    - {step: 1, to: A, send: CLUSTER COUNTKEYSINSLOT 7}
    - {step: 2, to: A, send: CLUSTER INFO, if: 1 equals 0}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
