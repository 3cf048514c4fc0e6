# Same as guarded.yaml, with atomic slot migration. See docs/howto/migrate-under-failover.md.
title: The guarded procedure with atomic migration on Redis
description: Fails far less often, but stale heartbeats and a crash of B still defeat it.
dialect: [redis-8]

cluster:    # anchor: a slot that never migrates
  A: {slots: [12182, anchor], keys: {12182: [foo]}}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

servers: {persist-keys: true}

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
    - {step: move, to: B, send: CLUSTER MIGRATION IMPORT 12182 12182}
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
    # A replica that still flags its master would finish an election that it began earlier.
    - {step: health A1, to: A1, send: CLUSTER NODES, until: healthy A}
    - {step: health B1, to: B1, send: CLUSTER NODES, until: healthy B}
    - {step: enable A1, to: A1, send: CONFIG SET cluster-replica-no-failover no}
    - {step: enable B1, to: B1, send: CONFIG SET cluster-replica-no-failover no}

faults:    # the guide lists the faults for which no failure was found
  - {crash: B, after-step: enable B1, restart: never}

check: {always: [slot-has-owner]}
expect: {slot-has-owner: permanent}
