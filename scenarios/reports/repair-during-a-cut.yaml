# Based on the redis/redis 6.0 notes. Only the operator is partitioned from M. A repair that is
# allowed to ignore unreachable masters treats M's slot as uncovered and assigns it to N with the
# commands of redis-cli --cluster fix: DELSLOTS, ADDSLOTS, BUMPEPOCH. M receives N's claim, releases
# the slot, and deletes its keys.
title: Repair while the operator is partitioned from a master
description: Reassigning an unreachable master's slots loses data if that master is still running.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  M: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  N: {epoch: 2, slots: [anchor]}
  O: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: delete-slot, to: N, send: CLUSTER DELSLOTS 3300}
    - {step: add-slot, to: N, send: CLUSTER ADDSLOTS 3300}
    - {step: bump-epoch, to: N, send: CLUSTER BUMPEPOCH}

faults:
  - {partition: [operator, M], max: 1}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner, no-key-loss]
  eventually-always: [views-agree]
  sometimes: [partitioned, owner-changed]

expect:
  slot-has-owner: holds
  no-key-loss: violated
  views-agree: holds
  partitioned: reached
  owner-changed: reached
