# Redis 8 migrates slots with a single command on the destination, which requests them from the
# source. The source streams its keys and concurrent writes, pauses writes, and hands over the slot.
# As in Valkey (one-command.yaml), no data is lost.
title: Redis 8 atomic slot migration
description: Without faults, the slot always has an owner and no key or write is lost.
dialect: redis-8
cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
operator:
  fair: true
  steps:
    - {step: move, to: B, send: CLUSTER MIGRATION IMPORT 3300 3300}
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
