# handover is a proposal that no server implements; see docs/handover.md.
title: A replica is reset during a migration, and joins the destination
description: The source stops waiting for it, and the destination admits it.
dialect: handover

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [7, anchor], keys: {7: 1}}
  A1: {replica-of: A}
  B: {epoch: 2, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: reset, to: A1, send: CLUSTER RESET}
    - {step: meet, to: A1, send: CLUSTER MEET B}
    - {step: join, to: A1, send: CLUSTER REPLICATE B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: promote, to: A1, send: CLUSTER FAILOVER TAKEOVER}

max-delays: 1

check:
  always: [no-key-loss]
  eventually-always: [views-agree]
  sometimes: [procedure-done]

expect: {no-key-loss: holds, views-agree: holds, procedure-done: reached}
