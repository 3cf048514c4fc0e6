# Each migration follows docs/howto/migrate-under-failover.md.
title: Migrations from A to B, B to A and B to C, one at a time
dialect: redis-8

cluster:
  A: {slots: [3300, anchor], keys: {3300: [b]}}
  B: {slots: [7365, anchor], keys: {7365: [c]}}
  C: {slots: [anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

operator:
  fair: true
  retries: unlimited
  steps:
    - {step: disable A1, to: A1, send: CONFIG SET cluster-replica-no-failover yes}
    - {step: disable B1, to: B1, send: CONFIG SET cluster-replica-no-failover yes}
    - {step: disable C1, to: C1, send: CONFIG SET cluster-replica-no-failover yes}
    - {step: check A1, to: A1, send: CLUSTER NODES, expect: replica A1}
    - {step: check B1, to: B1, send: CLUSTER NODES, expect: replica B1}
    - {step: check C1, to: C1, send: CLUSTER NODES, expect: replica C1}
    # Slot 3300 from A to B.
    - {step: a-1, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: a-2, to: A, send: CLUSTER SETSLOT 3300 MIGRATING B}
    - {step: a-3, migrate-keys: 3300, from: A, to: B}
    - {step: a-4, to: B, send: CLUSTER SETSLOT 3300 NODE B}
    - {step: a-5, to: A, send: CLUSTER SETSLOT 3300 NODE B}
    - {step: a-poll B, to: B, send: CLUSTER NODES, until: owner 3300 B}
    - {step: a-poll A, to: A, send: CLUSTER NODES,
       expect: [owner 3300 B, knows-epoch B], on-error: retry}
    - {step: a-poll C, to: C, send: CLUSTER NODES,
       expect: [owner 3300 B, knows-epoch B], on-error: retry}
    - {step: a-poll A1, to: A1, send: CLUSTER NODES,
       expect: [owner 3300 B, knows-epoch B], on-error: retry}
    - {step: a-poll B1, to: B1, send: CLUSTER NODES,
       expect: [owner 3300 B, knows-epoch B], on-error: retry}
    - {step: a-poll C1, to: C1, send: CLUSTER NODES,
       expect: [owner 3300 B, knows-epoch B], on-error: retry}
    - {step: a-write, to: B, send: "SET {b}:barrier 1"}
    - {step: a-wait, to: B, send: WAIT 1 0}
    # Slot 7365 from B to A.
    - {step: b-1, to: A, send: CLUSTER SETSLOT 7365 IMPORTING B}
    - {step: b-2, to: B, send: CLUSTER SETSLOT 7365 MIGRATING A}
    - {step: b-3, migrate-keys: 7365, from: B, to: A}
    - {step: b-4, to: A, send: CLUSTER SETSLOT 7365 NODE A}
    - {step: b-5, to: B, send: CLUSTER SETSLOT 7365 NODE A}
    - {step: b-poll A, to: A, send: CLUSTER NODES, until: owner 7365 A}
    - {step: b-poll B, to: B, send: CLUSTER NODES,
       expect: [owner 7365 A, knows-epoch A], on-error: retry}
    - {step: b-poll C, to: C, send: CLUSTER NODES,
       expect: [owner 7365 A, knows-epoch A], on-error: retry}
    - {step: b-poll A1, to: A1, send: CLUSTER NODES,
       expect: [owner 7365 A, knows-epoch A], on-error: retry}
    - {step: b-poll B1, to: B1, send: CLUSTER NODES,
       expect: [owner 7365 A, knows-epoch A], on-error: retry}
    - {step: b-poll C1, to: C1, send: CLUSTER NODES,
       expect: [owner 7365 A, knows-epoch A], on-error: retry}
    - {step: b-write, to: A, send: "SET {c}:barrier 1"}
    - {step: b-wait, to: A, send: WAIT 1 0}
    # Slot 3300 from B to C.
    - {step: c-1, to: C, send: CLUSTER SETSLOT 3300 IMPORTING B}
    - {step: c-2, to: B, send: CLUSTER SETSLOT 3300 MIGRATING C}
    - {step: c-3, migrate-keys: 3300, from: B, to: C}
    - {step: c-4, to: C, send: CLUSTER SETSLOT 3300 NODE C}
    - {step: c-5, to: B, send: CLUSTER SETSLOT 3300 NODE C}
    - {step: c-poll C, to: C, send: CLUSTER NODES, until: owner 3300 C}
    - {step: c-poll A, to: A, send: CLUSTER NODES,
       expect: [owner 3300 C, knows-epoch C], on-error: retry}
    - {step: c-poll B, to: B, send: CLUSTER NODES,
       expect: [owner 3300 C, knows-epoch C], on-error: retry}
    - {step: c-poll A1, to: A1, send: CLUSTER NODES,
       expect: [owner 3300 C, knows-epoch C], on-error: retry}
    - {step: c-poll B1, to: B1, send: CLUSTER NODES,
       expect: [owner 3300 C, knows-epoch C], on-error: retry}
    - {step: c-poll C1, to: C1, send: CLUSTER NODES,
       expect: [owner 3300 C, knows-epoch C], on-error: retry}
    - {step: c-write, to: C, send: "SET {b}:barrier 1"}
    - {step: c-wait, to: C, send: WAIT 1 0}
    - {step: enable A1, to: A1, send: CONFIG SET cluster-replica-no-failover no}
    - {step: enable B1, to: B1, send: CONFIG SET cluster-replica-no-failover no}
    - {step: enable C1, to: C1, send: CONFIG SET cluster-replica-no-failover no}

faults:
  - {crash: any}

max-delays: 0

check:
  always: [slot-has-owner, one-owner, no-key-loss]
  sometimes: [procedure-done, promoted]

expect:
  slot-has-owner: holds
  one-owner: holds
  no-key-loss: holds
  procedure-done: reached
  promoted: reached
