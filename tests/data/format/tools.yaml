title: Tools that choose slots
description: Covers the options of each tool.
cluster:
  A: {slots: [1-3]}
  B: {slots: [4]}
operators:
  spread: {tool: rebalance 7.0, weights: {A: 1, B: 2}, threshold: 5, use-empty-masters: true, replace: true}
  move: {tool: reshard 7.0, slots: 1, from: [A], to: B}
  repair: {tool: fix 7.0, slot: 4, with-unreachable-masters: true, search-multiple-owners: true}
  control: {tool: resume, slot: 4, from: B, to: A}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
