title: t
description: t
cluster:
  A: {slots: [7, 1-3], keys: {7: ["k{41432}"]}}
  B: {}
operator:
  steps:
    - {step: 1, migrate-keys: 7, from: A, to: B, until: is 0}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
