# Valkey 9 migrates slots with a single command on the source. The source streams its keys and
# concurrent writes, pauses writes, and hands over the slot. The destination takes ownership and
# bumps its config epoch without consensus. No further command is needed, and no data is lost.
title: Valkey 9 atomic slot migration
description: Without faults, the slot always has an owner and no key or write is lost.
dialect: valkey-9
cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
operator:
  fair: true
  steps:
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B}
clients:
  sessions:
    c: {program: ["SET {b}1 new", "GET {b}1"]}
network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner, no-key-loss, no-lost-writes, linearizable]
  eventually-always: [views-agree, no-orphaned-keys, clients-terminate]
  sometimes: [owner-changed]
expect:
  slot-has-owner: holds
  one-owner: holds
  no-key-loss: holds
  no-lost-writes: holds
  linearizable: holds
  views-agree: holds
  no-orphaned-keys: holds
  clients-terminate: holds
  owner-changed: reached
