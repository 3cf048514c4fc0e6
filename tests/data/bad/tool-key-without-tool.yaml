title: t
description: t
cluster:
  A: {slots: [7, 1-3], keys: {7: ["k{41432}"]}}
  B: {}
operator: {slot: 7, steps: [{step: 1, to: A, send: PING}]}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
