# The destination takes ownership without waiting for its replicas, and the source deletes its keys
# as soon as it receives the new claim. If the destination fails permanently at that point, all keys
# that its replica has not received are lost.
title: Only one copy of the keys after the handover
description: Immediately after an atomic slot migration, the keys may not be replicated yet.
dialect: valkey-9
cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  B1: {replica-of: B}
operator:
  fair: true
  steps:
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B}
faults:
  - {crash: B, max: 1, restart: never}
check:
  always: [no-key-loss]
expect: {no-key-loss: violated}
