title: t
description: t
cluster:
  A: {slots: [7, 1-3], keys: {7: ["k{41432}"]}}
  B: {}
operator: {tool: reshard 7.0}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
