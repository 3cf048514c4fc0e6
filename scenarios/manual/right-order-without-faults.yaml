# The operator completes the procedure from the CLUSTER SETSLOT documentation. Eventually no slot is
# open and all nodes agree on the new owner.
title: Documented order without faults
description: Shows the final state of a successful migration.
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

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner, unique-epochs]
  eventually-always: [views-agree, no-open-slots, procedure-terminates]
  sometimes: [owner-changed]

expect:
  slot-has-owner: holds
  one-owner: holds
  unique-epochs: holds
  views-agree: holds
  no-open-slots: holds
  procedure-terminates: holds
  owner-changed: reached
