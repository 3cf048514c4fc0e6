# Reported as valkey-io/valkey-operator#197. A whole shard is lost. The replacement N has epoch 0,
# gets the slots by ADDSLOTS, and joins the cluster, which still lists the failed node X with a
# higher epoch. An UPDATE about X makes N release the slots. After X is forgotten, they have no
# owner.
title: A new master loses its slots to a failed node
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
    - {step: meet, to: N, send: CLUSTER MEET A}
    - {step: await-node, to: N, send: CLUSTER NODES, until: contains X, retries: unlimited}
    - {step: forget A, to: A, send: CLUSTER FORGET X}
    - {step: forget N, to: N, send: CLUSTER FORGET X}

faults:
  - {crash: X, max: 1, restart: never, before-step: add-slot}

servers: {failure-detection: false}  # keeps the search exhaustive

check:
  leads-to: [{procedure-done: slot-has-owner}]
  sometimes: [procedure-done]

expect:
  procedure-done leads to slot-has-owner: violated
  procedure-done: reached
