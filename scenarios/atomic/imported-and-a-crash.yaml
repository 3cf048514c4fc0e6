# Same as imported.yaml, but any one node may crash and restart at any time. The slot keeps an owner
# and its keys. However, if the source loses the slot after aborting the migration, it retains
# inaccessible copies of the keys until it restarts.
title: Redis 8 atomic slot migration with a crash
description: A failed migration can leave orphaned keys on a Redis 8 source.
dialect: redis-8
cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
operator:
  fair: true
  steps:
    - {step: move, to: B, send: CLUSTER MIGRATION IMPORT 3300 3300}
faults:
  - {crash: any, max: 1}
network: {streams: 1}  # keeps the search exhaustive
servers: {persist-keys: true, failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner, no-key-loss]
  eventually-always: [views-agree, no-orphaned-keys]
  sometimes: [crashed, owner-changed]
expect:
  slot-has-owner: holds
  one-owner: holds
  no-key-loss: holds
  views-agree: holds
  no-orphaned-keys: violated
  crashed: reached
  owner-changed: reached
