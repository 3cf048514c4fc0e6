title: Bad
description: Nothing.
cluster:
  A: {epoch: 1, slots: [7, anchor]}
  B: {epoch: 2, slots: [anchor]}
views:
  A: {epochs: {A: 3}}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
