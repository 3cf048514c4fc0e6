# The destination may crash twice, at any time, and restarts from its saved configuration. To other
# nodes, executing a command and saving its result are atomic, so no externally visible state is
# lost.
title: The destination crashes and restarts
description: The procedure tolerates a restart of the destination at any point.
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
  - {crash: B, max: 2, restart: anytime}

network: {streams: 1}  # keeps the search exhaustive
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree]
  sometimes: [crashed, procedure-done]

expect:
  slot-has-owner: holds
  one-owner: holds
  views-agree: holds
  crashed: reached
  procedure-done: reached
