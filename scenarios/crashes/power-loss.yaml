# A power loss discards writes that have not been fsynced. SETSLOT calls fsync only if it bumps the
# config epoch. Here step 4 does, so the new ownership is durable before B replies. If B loses its
# importing state before step 4, its epoch is still higher than A's.
title: Documented order with a power loss
description: The epoch bump forces an fsync, which makes step 4 durable.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {crash: any, power-loss: true, restart: anytime}

servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  sometimes: [crashed]

expect: {slot-has-owner: holds, crashed: reached}
