# A proposed fix for findings/step-4-undoes-failover.yaml.
# See docs/campaign.md.
title: An import and an election take the same epoch
description: An election that skips an epoch outranks the bump of the master that it replaces.
dialect: [redis-8, redis-8+election-outranks-bump]    # +rule: with that rule

cluster:
  A: {slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  B1: {replica-of: B}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {pause: B}

max-delays: 1

check:
  always: [one-owner]

expect:
  one-owner: violated
  redis-8+election-outranks-bump: {one-owner: holds}
