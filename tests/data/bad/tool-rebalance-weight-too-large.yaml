title: t
description: t
cluster:
  A: {slots: [7, 1-3], keys: {7: ["k{41432}"]}}
  B: {}
operator: {tool: rebalance 7.0, weights: {A: 16385}}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
