# Same as failover-before-all-have-heard.yaml, but with atomic slot migration. The keys are lost
# too: the source deletes them when it learns the new owner, and the new owner deletes them when C
# incorrectly reports that A1 owns the slot.
title: Failover after an atomic slot migration
description: A node with a stale view can undo a completed migration and cause key loss.
dialect: valkey-9

cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
  A1: {replica-of: A}

operator:
  fair: true
  steps:
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B}
    - {step: failover, to: A1, send: CLUSTER FAILOVER TAKEOVER}

max-delays: 2

check:
  always: [slot-has-owner, no-key-loss]

expect: {slot-has-owner: violated, no-key-loss: violated}
