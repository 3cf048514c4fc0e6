# Valkey replicates SETSLOT so that an open slot survives a failover, but only if a replica runs
# Valkey 8 or later. B1 is promoted without the importing state, and clients cannot reach the key
# that has moved.
title: A Redis replica of a Valkey master does not learn of open slots
description: During an upgrade to Valkey, a failover interrupts a migration as it does on Redis.
dialect: valkey-9

cluster:    # anchor: a slot that never migrates
  A: {slots: [7, anchor], keys: {7: 1}, dialect: redis-7.2.11}
  B: {slots: [anchor]}
  B1: {replica-of: B, dialect: redis-7.2.11}

servers: {failure-detection: false}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: promote, to: B1, send: CLUSTER FAILOVER}
    - {step: await, to: B1, send: CLUSTER NODES, until: master B1, retries: unlimited}
    - {step: check, to: B1, send: CLUSTER NODES, expect: importing 7 A}

max-delays: 1

check:
  sometimes: [command-refused]

expect: {command-refused: reached}
