# The source has released slot 3300 and deleted its keys, also on its replica. The replica is
# promoted by FAILOVER TAKEOVER before it learns the new owner. Its new config epoch is higher than
# that of the destination, which did not need a bump. The replica wins the slot, and the destination
# deletes the only copy of the keys.
title: The source's replica reclaims the slot without its keys
description: FAILOVER TAKEOVER is unsafe in a shard that is exporting slots.
dialect: valkey-9
cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  A1: {replica-of: A}
operator:
  fair: true
  steps:
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B}
    - {step: failover, to: A1, send: CLUSTER FAILOVER TAKEOVER}
network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner, no-key-loss]
  eventually-always: [views-agree]
expect: {slot-has-owner: holds, no-key-loss: violated, views-agree: holds}
