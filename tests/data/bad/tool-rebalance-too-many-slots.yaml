title: t
description: t
cluster:
  A: {slots: [7, 100-200], keys: {7: ["k{41432}"]}}
  B: {}
operator: {tool: rebalance 7.0}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
