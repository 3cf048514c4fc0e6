title: Bad
description: Nothing.
cluster:
  A: {epoch: 1, slots: [7, anchor]}
  B: {epoch: 2, slots: [anchor]}
views:
  A: {unknown: [B], owners: {7: B}}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
