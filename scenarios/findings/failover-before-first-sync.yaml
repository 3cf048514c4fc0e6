# A has had no replica since it started, so its replication offset is 0, like that of the empty A1.
# The failover waits only for equal offsets. A1 is promoted, and A resynchronizes from it.
title: A manual failover before the first sync
description: Wait for master_link_status:up before you send CLUSTER FAILOVER to a new replica.
dialect: [redis-7.0, redis-8, valkey-9]

cluster:
  A: {slots: [3300, anchor], keys: {3300: [b]}}    # anchor: a slot that never migrates
  A1: {slots: []}

operator:
  fair: true
  steps:
    - {step: attach, to: A1, send: CLUSTER REPLICATE A}
    - {step: known, to: A, send: CLUSTER NODES, until: replica A1, retries: unlimited}
    - {step: promote, to: A1, send: CLUSTER FAILOVER}

check:
  always: [no-key-loss]

expect: {no-key-loss: violated}
