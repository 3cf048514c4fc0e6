# Redis 8: during the import, SETSLOT assigns the slot to C without its keys. The import continues
# with C as its source, finds no keys, and is reported as completed. The remaining keys are orphaned
# on A.
title: An import switches to a new owner that has no keys
description: An import can be reported as completed without having transferred any keys.
dialect: redis-8
cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
operator:
  fair: true
  steps:
    - {step: move, to: B, send: CLUSTER MIGRATION IMPORT 3300 3300}
    - {step: claim-slot, to: C, send: CLUSTER SETSLOT 3300 NODE C}
network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree, no-orphaned-keys]
expect: {slot-has-owner: holds, views-agree: holds, no-orphaned-keys: violated}
