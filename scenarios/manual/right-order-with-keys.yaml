# Runs the six documented steps on a slot with two keys. Any one node may crash and restart, and the
# operator may abort at any point. Step 3 works as in real tools: list the keys, MIGRATE them, and
# repeat. MIGRATE sends each key, waits for the reply, and then deletes it. A crash can occur
# between any two of these actions, so a key may be on both nodes, but never on neither. The
# `sometimes` properties confirm that the search covers a crash and a completed migration.
title: Documented order with keys
description: With durable keys and without failover, no restart during MIGRATE loses a key.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor], keys: {7: 2}}  # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}                     # the destination
  C: {epoch: 3, slots: [anchor]}                     # a bystander

operator:
  may-abort: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {crash: any, max: 1, restart: anytime}

network: {streams: 1}  # keeps the search exhaustive
servers: {persist-keys: true, failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner, no-key-loss]
  eventually-always: [views-agree]
  sometimes: [crashed, owner-changed, procedure-done]

expect:
  slot-has-owner: holds
  one-owner: holds
  no-key-loss: holds
  views-agree: holds
  crashed: reached
  owner-changed: reached
  procedure-done: reached
