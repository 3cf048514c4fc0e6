# scenarios/failover/guarded.yaml as of commit 9957e2d9, for tests/bench/bench.py. With one delay it
# violates one-owner; the search has 57.6 million states.
title: The guarded procedure
dialect: redis-8

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [12182, anchor], keys: {12182: [foo]},
      id: "0101010101010101010101010101010101010101"}
  B: {epoch: 2, slots: [anchor], id: "0202020202020202020202020202020202020202"}
  C: {epoch: 3, slots: [anchor], id: "0303030303030303030303030303030303030303"}
  A1: {replica-of: A, id: "0404040404040404040404040404040404040404"}
  B1: {replica-of: B, id: "0505050505050505050505050505050505050505"}
  C1: {replica-of: C, id: "0606060606060606060606060606060606060606"}

operator:
  fair: true
  retries: unlimited
  steps:
    # Disable failover, and check that none has happened.
    - {step: disable A1, to: A1, send: CONFIG SET cluster-replica-no-failover yes}
    - {step: disable B1, to: B1, send: CONFIG SET cluster-replica-no-failover yes}
    - {step: check A1, to: A1, send: CLUSTER NODES, expect: replica A1}
    - {step: check B1, to: B1, send: CLUSTER NODES, expect: replica B1}
    # Migrate the slot.
    - {step: 1, to: B, send: CLUSTER SETSLOT 12182 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 12182 MIGRATING B}
    - {step: 3, migrate-keys: 12182, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 12182 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 12182 NODE B}
    # Wait until every node knows the new owner and its config epoch.
    - {step: poll B, to: B, send: CLUSTER NODES, until: owner 12182 B}
    - {step: poll A, to: A, send: CLUSTER NODES,
       expect: [owner 12182 B, knows-epoch B], on-error: retry}
    - {step: poll C, to: C, send: CLUSTER NODES,
       expect: [owner 12182 B, knows-epoch B], on-error: retry}
    - {step: poll A1, to: A1, send: CLUSTER NODES,
       expect: [owner 12182 B, knows-epoch B], on-error: retry}
    - {step: poll B1, to: B1, send: CLUSTER NODES,
       expect: [owner 12182 B, knows-epoch B], on-error: retry}
    - {step: poll C1, to: C1, send: CLUSTER NODES,
       expect: [owner 12182 B, knows-epoch B], on-error: retry}
    # Wait until B1 has the keys.
    - {step: write, to: B, send: "SET {foo}:barrier 1"}
    - {step: wait, to: B, send: WAIT 1 0}
    - {step: enable A1, to: A1, send: CONFIG SET cluster-replica-no-failover no}
    - {step: enable B1, to: B1, send: CONFIG SET cluster-replica-no-failover no}

faults:
  - {crash: any}

check:
  always: [slot-has-owner, one-owner, no-key-loss]
  eventually-always: [views-agree]
  sometimes: [procedure-done, promoted]

expect:
  slot-has-owner: holds
  one-owner: violated
  no-key-loss: holds
  views-agree: holds
  procedure-done: reached
  promoted: reached
