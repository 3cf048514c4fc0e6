# Three masters have identical views, and no command changes the configuration. The nodes
# only exchange heartbeats that list the slots they claim.
title: Three masters in a stable cluster
description: Each node has a local view of slot ownership, and heartbeats carry the claims.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  steps:
    - {step: read-info, to: A, send: CLUSTER INFO}

check:
  always: [slot-has-owner, one-owner, views-agree]
  sometimes: [procedure-done]

expect: {slot-has-owner: holds, one-owner: holds, views-agree: holds, procedure-done: reached}
