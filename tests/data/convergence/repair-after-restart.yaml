# The destination crashes between steps 5 and 4 of the wrong order. After B restarts, the
# operator retries step 4. B claims the slot with a new config epoch, and the cluster converges.
title: Wrong order, repaired after the destination restarts
description: Completing the procedure repairs the slot, provided that the destination restarts.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {crash: B, between-steps: [5, 4], restart: anytime}

# With two streams, a late heartbeat loses the slot even without a fault; see
# scenarios/order/steps-4-and-5-swapped-but-finished.yaml.
network: {streams: 1}
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree, no-open-slots]
  sometimes: [crashed]

expect: {slot-has-owner: violated, views-agree: holds, no-open-slots: holds, crashed: reached}
