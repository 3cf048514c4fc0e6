# There are no faults and the operator never aborts. The slot has no owner after step 5, but step 4
# repairs this and the views converge. A failure between the two steps can make the loss permanent.
title: Steps 4 and 5 swapped, procedure completed
description: Without faults, the wrong order leaves the slot unowned only temporarily.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

check:
  always: [slot-has-owner]
  eventually-always: [views-agree, procedure-terminates]

expect: {slot-has-owner: violated, views-agree: holds, procedure-terminates: holds}
