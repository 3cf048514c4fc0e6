# The operator may abort after step 3. The keys are then on B, and A still owns the slot. All keys
# are reachable through ASK.
title: The operator aborts after step 3 (keys migrated, owner unchanged)
description: Migrating the keys does not transfer slot ownership.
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
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {abort: operator, between-steps: [3, 4]}

check:
  always: [slot-has-owner]
  eventually-always: [views-agree, no-open-slots, procedure-terminates]
  sometimes: [operator-aborted]

expect:
  slot-has-owner: holds
  views-agree: holds
  no-open-slots: violated
  procedure-terminates: holds
  operator-aborted: reached
