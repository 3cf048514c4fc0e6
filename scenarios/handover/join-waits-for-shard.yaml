# handover is a proposal that no server implements; see docs/handover.md.
title: A new replica takes over before its first sync
description: A replica can be promoted only after its shard has admitted it.
dialect: [handover, handover-join-waits-for-shard]    # -rule: without that rule

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [7, anchor], keys: {7: 1}}
  N: {epoch: 2, slots: []}

operator:
  fair: true
  steps:
    - {step: join, to: N, send: CLUSTER REPLICATE A}
    - {step: promote, to: N, send: CLUSTER FAILOVER TAKEOVER, on-error: continue}

max-delays: 1

check:
  eventually-always: [no-key-loss]

expect:
  no-key-loss: holds
  handover-join-waits-for-shard: {no-key-loss: violated}
