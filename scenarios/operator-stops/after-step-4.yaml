# The operator may abort after step 4. B then owns the slot with a new config epoch, and A learns
# this from a heartbeat.
title: The operator aborts after step 4 (owner changed, source not notified)
description: After step 4 the views converge, but the source stays in the migrating state.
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
  - {abort: operator, between-steps: [4, 5]}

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
