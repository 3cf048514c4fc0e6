# Same as one-command.yaml, but any one node may crash and restart at any time. Eventually either
# the destination or the source owns the slot, and no orphaned keys remain.
title: Valkey 9 atomic slot migration with a crash
description: After a crash and restart, the slot still has an owner and all its keys.
dialect: valkey-9
cluster: {masters: 3, keys: {3300: ["{b}1"]}}    # A, B and C; A owns slot 3300
operator:
  fair: true
  steps:
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B}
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
  no-orphaned-keys: holds
  crashed: reached
  owner-changed: reached
