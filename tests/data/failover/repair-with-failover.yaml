# B can be failed over before B1 has the key, which A and A1 have deleted. `holds` means no
# violation with up to 1 delay.
title: The repair of a half-moved slot, with replicas and failover
description: A repair that survives a restart need not survive a failover.
dialect: redis-8

cluster:
  A: {slots: [12182, anchor], keys: {12182: [foo]}}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

operator:
  fair: true
  steps:
    - {step: 1, migrate-keys: 12182, from: A, to: B, replace: true}
    - {step: 2, to: B, send: CLUSTER SETSLOT 12182 NODE B}
    - {step: 3, to: A, send: CLUSTER SETSLOT 12182 NODE B}

views:
  A: {migrating: {12182: B}}
  B: {importing: {12182: A}}

faults:
  - {crash: any}

check:
  always: [slot-has-owner, no-key-loss]

expect:
  slot-has-owner: holds
  no-key-loss: violated
