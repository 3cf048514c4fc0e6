title: Bad
description: Nothing.
cluster:
  A: {epoch: 1, slots: [7, anchor]}
  B: {epoch: 2, slots: [anchor]}
views:
  A: {owners: {7: B, 0-9: B}}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
