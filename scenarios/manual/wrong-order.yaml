# Same as right-order.yaml, with steps 4 and 5 swapped: the source receives SETSLOT NODE before the
# destination. Between the two steps no node claims slot 7: A maps it to B, and B maps it to A. If B
# fails permanently or the operator aborts in that window, the slot stays without an owner, because
# B ignores gossip about a slot that it is importing.
title: Wrong order (source before destination)
description: SETSLOT NODE must reach the destination (step 4) before the source (step 5).
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  may-abort: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {crash: B, max: 1, between-steps: [5, 4], restart: never}

# With two streams, a late heartbeat loses the slot even without a fault; see
# order/steps-4-and-5-swapped-but-finished.yaml.
network: {streams: 1}
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]
  sometimes: [crashed]

expect: {slot-has-owner: violated, views-agree: violated, crashed: reached}
