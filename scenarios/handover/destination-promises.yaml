# handover is a proposal that no server implements; see docs/handover.md.
title: The destination of an empty slot becomes a replica
description: Without step 1, nothing else keeps the destination from leaving its shard.
dialect: [handover, handover-destination-promises]    # -rule: without that rule

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [7, anchor]}
  B: {epoch: 2, slots: []}

operator:
  fair: true
  on-error: continue
  steps:
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: leave, to: B, send: CLUSTER REPLICATE A}

max-delays: 2

check:
  eventually-always: [views-agree]

expect:
  views-agree: holds
  handover-destination-promises: {views-agree: violated}
