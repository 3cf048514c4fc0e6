# handover is a proposal that no server implements; see docs/handover.md.
title: A replaced master bumps its epoch
description: The bump would let it compete with its successor.
dialect: [handover, handover-epochs-per-shard]    # -rule: without that rule

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [7, anchor]}
  A1: {replica-of: A}
  B: {epoch: 2, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: promote, to: A1, send: CLUSTER FAILOVER TAKEOVER}
    - {step: bump, to: A, send: CLUSTER BUMPEPOCH}

max-delays: 1

check:
  always: [one-owner]

expect:
  one-owner: holds
  handover-epochs-per-shard: {one-owner: violated}
