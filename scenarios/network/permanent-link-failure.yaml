# A and B are permanently partitioned from each other, and step 5 is omitted. C receives B's claim
# and replies to A's next heartbeat with an UPDATE.
title: A link fails permanently
description: A node that can reach both sides relays the new owner around a failed link.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {partition: [A, B], heals: never}

servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree]
  sometimes: [conflicting-claims]

expect: {slot-has-owner: holds, one-owner: holds, views-agree: holds, conflicting-claims: reached}
