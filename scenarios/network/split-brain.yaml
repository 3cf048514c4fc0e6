# A is partitioned from both B and C, so it cannot learn that B owns its slot. In
# permanent-link-failure.yaml, only one link fails and C relays the change.
title: The cluster is partitioned into two groups
description: One node on each side of the partition serves the same slot.
dialect: redis-7.0

cluster: {masters: 3, keys: {}}    # A, B and C; A owns slot 7

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {partition: [A, [B, C]], heals: never}

servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree]
  sometimes: [conflicting-claims]

expect:
  slot-has-owner: holds
  one-owner: holds
  views-agree: violated
  conflicting-claims: reached
