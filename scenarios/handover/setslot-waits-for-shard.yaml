# handover is a proposal that no server implements; see docs/handover.md.
title: A replaced master hands a slot over
description: Its successor has accepted a write, which the handover would delete.
dialect: [handover, handover-setslot-waits-for-shard]    # -rule: without that rule

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [7, anchor]}
  A1: {replica-of: A}
  B: {epoch: 2, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: promote, to: A1, send: CLUSTER FAILOVER TAKEOVER}
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A, on-error: continue}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B, on-error: continue}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B, on-error: continue}

clients: {sessions: {writer: {map: {7: A1}, program: ["SET k{41432} 1"], policy: {attempts: 1}}}}
max-delays: 1

check:
  eventually-always: [no-lost-writes]

expect:
  no-lost-writes: holds
  handover-setslot-waits-for-shard: {no-lost-writes: violated}
