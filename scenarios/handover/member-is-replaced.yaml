# handover is a proposal that no server implements; see docs/handover.md.
title: A replica fails during a migration
description: The migration waits until the master has forgotten that replica.
dialect: handover

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [7, anchor], keys: {7: 1}}
  B: {epoch: 2, slots: [anchor]}
  B1: {replica-of: B}
  C: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: down, to: B, send: CLUSTER NODES, until: failing B1, retries: unlimited}
    - {step: forget, to: B, send: CLUSTER FORGET B1}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: moved, to: A, send: CLUSTER NODES, until: owner 7 B, retries: unlimited}

faults: [{crash: B1, restart: never, between-steps: [2, down]}]
servers: {blacklist-ttl-ms: unlimited}
max-delays: 0

check:
  eventually-always: [no-key-loss, views-agree]
  sometimes: [procedure-done]

expect:
  no-key-loss: holds
  views-agree: holds
  procedure-done: reached
