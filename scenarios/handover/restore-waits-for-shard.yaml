# handover is a proposal that no server implements; see docs/handover.md.
title: The destination fails right after MIGRATE
description: The source keeps a key until every member of the destination has it.
dialect: [handover, handover-restore-waits-for-shard]    # -rule: without that rule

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
    - {step: 3, migrate-keys: 7, from: A, to: B}

faults: [{crash: B, restart: never, after-step: 3}]
max-delays: 1

check:
  eventually-always: [no-key-loss]

expect:
  no-key-loss: holds
  handover-restore-waits-for-shard: {no-key-loss: violated}
