# B crashes while it imports a slot, and its successor B1 completes the migration. B restarts with
# the importing state in its nodes.conf. On Valkey, it completes the import by itself as soon as A
# no longer claims the slot. That bumps its epoch above B1's, so B1 resynchronizes from B.
title: The failed destination restarts after its successor has completed the migration
description: Let a failed destination rejoin as a replica before completing its migration.
dialect: [valkey-9, redis-8]

cluster:    # anchor: a slot that never migrates
  A: {slots: [3300, anchor], keys: {3300: [b]}}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  B1: {replica-of: B}

operator:
  fair: true
  retries: unlimited
  steps:
    - {step: open, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: failover, to: A, send: CLUSTER NODES, until: master B1}
    - {step: 1, to: B1, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 3300 MIGRATING B1}
    - {step: 3, migrate-keys: 3300, from: A, to: B1}
    - {step: 4, to: B1, send: CLUSTER SETSLOT 3300 NODE B1}
    - {step: 5, to: A, send: CLUSTER SETSLOT 3300 NODE B1}

servers: {persist-keys: true}

faults:
  - {crash: B, between-steps: [open, failover]}

max-delays: 1

check:
  always: [no-key-loss]

expect:
  no-key-loss: holds
  valkey-9: {no-key-loss: violated}
