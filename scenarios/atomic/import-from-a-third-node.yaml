# Redis 8: after the handover, the destination takes the slot regardless of its current owner. C was
# assigned the slot with SETSLOT, and deletes its keys in the slot when it receives the
# destination's claim.
title: An import takes the slot from a third node
description: Do not reassign a slot with SETSLOT while another node is importing it.
dialect: redis-8
cluster:
  A: {epoch: 1, slots: [3300, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor], keys: {3300: ["{b}1"]}}
operator:
  fair: true
  steps:
    - {step: move, to: B, send: CLUSTER MIGRATION IMPORT 3300 3300}
    - {step: claim-slot, to: C, send: CLUSTER SETSLOT 3300 NODE C}
network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner, no-key-loss]
expect: {slot-has-owner: holds, no-key-loss: violated}
