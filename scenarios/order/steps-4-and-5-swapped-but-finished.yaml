# There are no faults and the operator never aborts. The slot has no owner after step 5, but step 4
# usually repairs this. A and B have two connections, however, so an old claim of A can reach B
# after a heartbeat without the slot, and after step 4. B then returns the slot to A, which has
# released it. Redis 7.0.15 confirms this. With `streams: 1`, the views always converge.
title: Steps 4 and 5 swapped, procedure completed
description: Even without faults, the wrong order and one late heartbeat can lose the slot.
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

expect: {slot-has-owner: violated, views-agree: violated, procedure-terminates: holds}
