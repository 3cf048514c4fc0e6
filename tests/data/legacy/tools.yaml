# ../format/tools.yaml in legacy spelling. Do not convert: it tests the alias table.
title: Tools that choose slots
teaches: Covers the options of each tool.
cluster:
  A: {slots: [1-3]}
  B: {slots: [4]}
operators:
  spread: {tool: rebalance 7.0, weights: {A: 1, B: 2}, threshold: 5, use empty masters: on, replace: on}
  move: {tool: reshard 7.0, slots: 1, from: [A], to: B}
  repair: {tool: fix 7.0, slot: 4, with unreachable masters: on, search multiple owners: on}
  control: {tool: controller 7.0, slot: 4, from: B, to: A}
check: {always: [owned]}
expect: {owned: holds}
