# During a migration, only the source and the destination reject SETSLOT. C uses it to claim the
# slot without its keys. C has the highest config epoch, so its claim wins and the source deletes
# the keys.
title: SETSLOT on a third node during an atomic slot migration
description: Do not combine SETSLOT and atomic slot migration on the same slot.
dialect: valkey-9
cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
operator:
  fair: true
  steps:
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B}
    - {step: set-importing, to: C, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: claim-slot, to: C, send: CLUSTER SETSLOT 3300 NODE C}
network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner, no-key-loss]
  eventually-always: [views-agree]
expect: {slot-has-owner: holds, no-key-loss: violated, views-agree: holds}
