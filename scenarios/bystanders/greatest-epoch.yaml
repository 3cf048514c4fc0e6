# The destination bumps its config epoch above every epoch that it knows. The result therefore
# depends on the highest epoch, but not on the node that has it.
title: A bystander with the highest config epoch
description: Bystander reduction may prune the node but must preserve its epoch.
dialect: redis-7.0
cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
faults:
  - {crash: B, power-loss: true, restart: anytime}
network: {streams: 1}  # keeps the search exhaustive
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
expect: {slot-has-owner: holds}
