# B and C are both bystanders, but only C's view assigns slot 7 to B, so the two are not
# interchangeable.
title: A bystander with a different local view
description: Bystander reduction must keep one bystander for each distinct local view.
dialect: redis-7.0
cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 3, slots: [anchor]}
  C: {epoch: 2, slots: [anchor]}
views:
  A: {epochs: {B: 0}}
  C: {owners: {7: B}}
check:
  always: [slot-has-owner]
expect: {slot-has-owner: violated}
