# The source's replica cannot receive messages from the destination. Another node detects that the
# replica advertises a slot that its master has lost, and sends it an UPDATE.
title: A replica advertises its master's stale slots
description: Replicas also need UPDATE messages to converge.
dialect: [redis-7.0, redis-7.0-update-to-replicas]    # -rule: without that rule

cluster:
  A: {epoch: 2, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}       # the destination
  A1: {replica-of: A}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {partition: [B, A1], symmetric: false, heals: never}

# With two streams, A1 can stay behind despite the rule. After an old heartbeat of B, A takes the
# slot for unclaimed and sends no UPDATE. Redis 7.0.15 confirms this.
network: {streams: 1}

check:
  leads-to: [{procedure-done: views-agree}]

expect:
  procedure-done leads to views-agree: holds
  redis-7.0-update-to-replicas: {procedure-done leads to views-agree: violated}
