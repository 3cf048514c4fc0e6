# No node fails, and the steps are the documented ones. Level 10 of `slotlab learn` has this run.
title: A collision during a migration loses the slot
description: >-
  A and B have the same config epoch when a slot moves. If A resolves that collision just after
  step 4, its old claim beats the new one of B.
dialect: redis-8

cluster:
  A: {epoch: 2, slots: [0-5460], keys: {7: 1}}
  B: {epoch: 2, slots: [5461-10922]}
  C: {epoch: 1, slots: [10923-16383]}

operator: {migrate: 7, from: A, to: B}

check:
  always: [slot-has-owner]

expect: {slot-has-owner: violated}
