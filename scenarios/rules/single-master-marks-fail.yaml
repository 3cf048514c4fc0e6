# A is the only master with slots, so it forms a quorum by itself. B, a master without slots,
# crashes. Up to Redis 7.0, PFAIL becomes FAIL only when a failure report arrives, and there is no
# other node to send one.
title: Failure detection with a single voting master
description: A single voting master must not wait for failure reports from other nodes.
dialect: [redis-7.0, redis-7.0+single-master-marks-fail]    # +rule: with that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2}

operator:
  steps:
    - {step: read-info, to: A, send: CLUSTER INFO}

faults:
  - {crash: B, max: 1}

servers: {failure-detection: true}

check:
  sometimes: [crashed, marked-failed]

expect:
  crashed: reached
  marked-failed: unreachable
  redis-7.0+single-master-marks-fail: {marked-failed: reached}
