# A fails after B has taken ownership. The operator skips step 5 and continues with step 6. Only A's
# other slots are lost, and those are not checked.
title: The source fails permanently after step 4
description: After step 4, the migrated slot does not depend on the source.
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
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B, on-no-reply: skip}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {crash: A, after-step: 4, restart: never}

network: {streams: 1}  # keeps the search exhaustive
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree, procedure-terminates]
  sometimes: [crashed, procedure-done]

expect:
  slot-has-owner: holds
  views-agree: holds
  procedure-terminates: holds
  crashed: reached
  procedure-done: reached
