# Each migration follows docs/howto/migrate-under-failover.md.
title: A migration after every node has learned of a failover
dialect: redis-8

cluster:
  A: {slots: [3300, anchor], keys: {3300: [b]}}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

operator:
  fair: true
  retries: unlimited
  steps:
    - {step: failover, to: B1, send: CLUSTER FAILOVER}
    - {step: role on A, to: A, send: CLUSTER NODES, until: replica B}
    - {step: role on B, to: B, send: CLUSTER NODES, until: replica B}
    - {step: role on C, to: C, send: CLUSTER NODES, until: replica B}
    - {step: role on A1, to: A1, send: CLUSTER NODES, until: replica B}
    - {step: role on B1, to: B1, send: CLUSTER NODES, until: replica B}
    - {step: role on C1, to: C1, send: CLUSTER NODES, until: replica B}
    - {step: disable A1, to: A1, send: CONFIG SET cluster-replica-no-failover yes}
    - {step: disable B, to: B, send: CONFIG SET cluster-replica-no-failover yes}
    - {step: check A1, to: A1, send: CLUSTER NODES, expect: replica A1}
    - {step: check B, to: B, send: CLUSTER NODES, expect: replica B}
    # Slot 3300 from A to B1.
    - {step: 1, to: B1, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 3300 MIGRATING B1}
    - {step: 3, migrate-keys: 3300, from: A, to: B1}
    - {step: 4, to: B1, send: CLUSTER SETSLOT 3300 NODE B1}
    - {step: 5, to: A, send: CLUSTER SETSLOT 3300 NODE B1}
    - {step: poll B1, to: B1, send: CLUSTER NODES, until: owner 3300 B1}
    - {step: poll A, to: A, send: CLUSTER NODES,
       expect: [owner 3300 B1, knows-epoch B1], on-error: retry}
    - {step: poll B, to: B, send: CLUSTER NODES,
       expect: [owner 3300 B1, knows-epoch B1], on-error: retry}
    - {step: poll C, to: C, send: CLUSTER NODES,
       expect: [owner 3300 B1, knows-epoch B1], on-error: retry}
    - {step: poll A1, to: A1, send: CLUSTER NODES,
       expect: [owner 3300 B1, knows-epoch B1], on-error: retry}
    - {step: poll C1, to: C1, send: CLUSTER NODES,
       expect: [owner 3300 B1, knows-epoch B1], on-error: retry}
    - {step: write, to: B1, send: "SET {b}:barrier 1"}
    - {step: wait, to: B1, send: WAIT 1 0}
    - {step: enable A1, to: A1, send: CONFIG SET cluster-replica-no-failover no}
    - {step: enable B, to: B, send: CONFIG SET cluster-replica-no-failover no}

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
