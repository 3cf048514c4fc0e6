# Each migration follows docs/howto/migrate-under-failover.md.
title: An interrupted migration is completed
dialect: redis-8

cluster:
  A: {slots: [3300, anchor], keys: {3300: [b]}}
  B: {slots: [anchor], keys: {3300: ["{b}1", "{b}2"]}}
  C: {slots: [anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

views:
  A: {migrating: {3300: B}}
  B: {importing: {3300: A}}

clients:
  sessions:
    reader: {program: ["GET {b}1"], map: {3300: A}}

operator:
  fair: true
  retries: unlimited
  steps:
    - {step: disable A1, to: A1, send: CONFIG SET cluster-replica-no-failover yes}
    - {step: disable B1, to: B1, send: CONFIG SET cluster-replica-no-failover yes}
    - {step: check A1, to: A1, send: CLUSTER NODES, expect: replica A1}
    - {step: check B1, to: B1, send: CLUSTER NODES, expect: replica B1}
    # Slot 3300 from A to B.
    - {step: 3, migrate-keys: 3300, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 3300 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 3300 NODE B}
    - {step: poll B, to: B, send: CLUSTER NODES, until: owner 3300 B}
    - {step: poll A, to: A, send: CLUSTER NODES,
       expect: [owner 3300 B, knows-epoch B], on-error: retry}
    - {step: poll C, to: C, send: CLUSTER NODES,
       expect: [owner 3300 B, knows-epoch B], on-error: retry}
    - {step: poll A1, to: A1, send: CLUSTER NODES,
       expect: [owner 3300 B, knows-epoch B], on-error: retry}
    - {step: poll B1, to: B1, send: CLUSTER NODES,
       expect: [owner 3300 B, knows-epoch B], on-error: retry}
    - {step: poll C1, to: C1, send: CLUSTER NODES,
       expect: [owner 3300 B, knows-epoch B], on-error: retry}
    - {step: write, to: B, send: "SET {b}:barrier 1"}
    - {step: wait, to: B, send: WAIT 1 0}
    - {step: enable A1, to: A1, send: CONFIG SET cluster-replica-no-failover no}
    - {step: enable B1, to: B1, send: CONFIG SET cluster-replica-no-failover no}

faults:
  # A failover with the slot open can lose keys before the operator has done anything.
  - {crash: [A, B], after-step: check B1}

max-delays: 0

check:
  always: [slot-has-owner, one-owner, no-key-loss, linearizable]
  sometimes: [procedure-done, promoted]

expect:
  slot-has-owner: holds
  one-owner: holds
  no-key-loss: holds
  linearizable: holds
  procedure-done: reached
  promoted: reached
