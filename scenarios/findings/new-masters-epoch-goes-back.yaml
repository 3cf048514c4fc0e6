# B1 is promoted with config epoch 4, then imports slot 7 and bumps its epoch to 6. Its old master B
# learns of the promotion late, and announces itself as a replica of B1 with epoch 4. B1 then resets
# its own epoch to 4. As a result, C's older claim wins on B1, while B1's claim wins on C.
title: A promoted replica's config epoch decreases
description: Do not migrate slots immediately after a failover.
dialect: [redis-8, valkey-8.0, redis-8-same-shard-keeps-slots]    # -rule: without that rule
cluster:
  B: {epoch: 2, slots: [anchor]}    # anchor: a slot that never migrates
  C: {epoch: 3, slots: [7, anchor]}
  B1: {replica-of: B}
operator:
  fair: true
  steps:
    - {step: failover, to: B1, send: CLUSTER FAILOVER TAKEOVER}
    - {step: bump-epoch, to: C, send: CLUSTER BUMPEPOCH}
    - {step: 1, to: B1, send: CLUSTER SETSLOT 7 IMPORTING C}
    - {step: 4, to: B1, send: CLUSTER SETSLOT 7 NODE B1}
max-delays: 2
check:
  always: [slot-has-owner]
  eventually-always: [views-agree]
expect:
  slot-has-owner: violated
  views-agree: violated
  redis-8-same-shard-keeps-slots: {slot-has-owner: holds, views-agree: holds}
