# handover is a proposal that no server implements; see docs/handover.md.
title: The whole source shard fails during a migration
description: ADDSLOTS reassigns the slot after FORGET, and it then follows the keys that have moved.
dialect: handover

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [7], keys: {7: 1}}
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: down, to: C, send: CLUSTER NODES, until: failing A, retries: unlimited}
    - {step: forget, to: C, send: CLUSTER FORGET A}
    - {step: down-on-b, to: B, send: CLUSTER NODES, until: failing A, retries: unlimited}
    - {step: forget-on-b, to: B, send: CLUSTER FORGET A}
    - {step: assign, to: C, send: CLUSTER ADDSLOTS 7}

faults: [{crash: A, restart: never, after-step: 3}]
servers: {blacklist-ttl-ms: unlimited}
max-delays: 0

check:
  eventually-always: [no-lost-writes, views-agree]
  sometimes: [procedure-done]

expect:
  no-lost-writes: holds
  views-agree: holds
  procedure-done: reached
