# Lesson 2. The slot has migrated to B. A knows this, but C is partitioned from B and does not. C
# redirects requests for slot 7 to A, which redirects them to B.
title: A bystander with a stale slot map
description: MOVED reflects the local view, so a stale view costs only an extra redirection.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {partition: [B, C], before-step: 4, heals: anytime}

network: {streams: 1}  # keeps the search exhaustive
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]
  sometimes: [owner-changed]

expect: {slot-has-owner: holds, views-agree: holds, owner-changed: reached}
