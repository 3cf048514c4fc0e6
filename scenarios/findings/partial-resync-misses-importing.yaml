# Valkey replicates SETSLOT only while a replica is online. B1 is down when B starts importing.
# It restarts from its dump.rdb and catches up by partial resync, so it receives the migrated key
# but not the importing state. When B1 is promoted, it deletes the key as one of a foreign slot.
# Control: with 'partial-resync: false', the full sync carries the importing state.
title: A replica that returns by partial resync deletes the imported keys when it is promoted
description: Repeat SETSLOT IMPORTING after a replica of the destination has reconnected.
dialect: [valkey-9, redis-8]

cluster:    # anchor: a slot that never migrates
  A: {slots: [3300, anchor], keys: {3300: [b]}}
  B: {slots: [anchor]}
  B1: {replica-of: B}

servers: {persist-keys: false, failure-detection: false}
network: {suppress-heartbeats: [A, B, B1]}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 3300 MIGRATING B}
    - {step: 3, migrate-keys: 3300, from: A, to: B}
    - {step: 4, to: B1, send: CLUSTER FAILOVER}

faults:
  - {crash: B1, before-step: 1}

check:
  always: [no-key-loss]

expect:
  no-key-loss: violated
  redis-8: {no-key-loss: holds}
