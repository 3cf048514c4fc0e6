# The fix for new-master-loses-its-slots.yaml: the replacement gets the highest config epoch before
# it joins the cluster.
title: A new master with a config epoch keeps its slots
description: A replacement node needs a config epoch before CLUSTER MEET.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [anchor]}    # anchor: a slot that never migrates
  X: {epoch: 3, slots: [7]}
  N: {epoch: 0}

views:
  A: {unknown: [N]}
  X: {unknown: [N]}
  N: {unknown: [A, X], owners: {7: none}}

operator:
  fair: true
  steps:
    - {step: add-slot, to: N, send: CLUSTER ADDSLOTS 7}
    - {step: set-epoch, to: N, send: CLUSTER SET-CONFIG-EPOCH 4}
    - {step: meet, to: N, send: CLUSTER MEET A}
    - {step: await-node, to: N, send: CLUSTER NODES, until: contains X, retries: unlimited}
    - {step: forget A, to: A, send: CLUSTER FORGET X}
    - {step: forget N, to: N, send: CLUSTER FORGET X}

faults:
  - {crash: X, max: 1, restart: never, before-step: add-slot}

network: {streams: 1}  # keeps the search exhaustive
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  leads-to: [{procedure-done: slot-has-owner}]
  sometimes: [procedure-done]

expect:
  procedure-done leads to slot-has-owner: holds
  procedure-done: reached
