# handover is a proposal that no server implements; see docs/handover.md.
title: The whole destination shard fails during a migration
description: After FORGET, the source may close the slot.
dialect: handover

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [7, anchor], keys: {7: 1}}
  B: {epoch: 2, slots: []}
  C: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: down, to: A, send: CLUSTER NODES, until: failing B, retries: unlimited}
    - {step: forget, to: A, send: CLUSTER FORGET B}
    - {step: forget-on-c, to: C, send: CLUSTER FORGET B}
    - {step: close, to: A, send: CLUSTER SETSLOT 7 STABLE}

faults: [{crash: B, restart: never, after-step: 2}]
servers: {blacklist-ttl-ms: unlimited}
max-delays: 0

check:
  eventually-always: [no-lost-writes, views-agree]
  sometimes: [procedure-done]

expect:
  no-lost-writes: holds
  views-agree: holds
  procedure-done: reached
