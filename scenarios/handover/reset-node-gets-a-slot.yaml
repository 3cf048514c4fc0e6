# handover is a proposal that no server implements; see docs/handover.md.
title: A former master is reset, and gets a slot from the shard that it created
description: It rejoins with a new shard ID.
dialect: handover

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [7, anchor], keys: {7: 1}}
  A1: {replica-of: A}
  B: {epoch: 2, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: promote, to: A1, send: CLUSTER FAILOVER TAKEOVER}
    - {step: reset, to: A, send: CLUSTER RESET}
    - {step: meet, to: A, send: CLUSTER MEET B}
    - {step: 1, to: A, send: CLUSTER SETSLOT 7 IMPORTING A1}
    - {step: 2, to: A1, send: CLUSTER SETSLOT 7 MIGRATING A}
    - {step: 3, migrate-keys: 7, from: A1, to: A}
    - {step: 5, to: A1, send: CLUSTER SETSLOT 7 NODE A}

max-delays: 1

check:
  always: [no-key-loss]
  eventually-always: [views-agree]
  sometimes: [procedure-done]

expect: {no-key-loss: holds, views-agree: holds, procedure-done: reached}
