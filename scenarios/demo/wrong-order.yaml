# The warning in the CLUSTER SETSLOT documentation, on three masters with one replica each. The
# source releases slot 7 (step 5) before the destination takes it (step 4), and the destination
# crashes in between. Its replica is elected, but inherits only the slots that its master owned.
title: Step 5 before step 4, and the destination fails
description: The slot is left without an owner, even after a successful failover.
dialect: redis-7.0

cluster:
  A: {slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {slots: [anchor]}       # the destination
  C: {slots: [anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

# With two streams, a late heartbeat loses the slot even without a fault; see
# order/steps-4-and-5-swapped-but-finished.yaml.
network: {streams: 1}
servers: {failure-detection: true}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {crash: B, restart: never}

max-delays: 1

check:
  always: [slot-has-owner]

expect: {slot-has-owner: violated}
