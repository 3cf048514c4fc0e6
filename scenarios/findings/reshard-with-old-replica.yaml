# B1 has been upgraded, and takes over from B. B follows it by partial resync, still on the old
# release. A migrated key reaches B as a RESTORE with a newer RDB version, which B rejects. The key
# is lost when B is promoted again. No race is involved.
title: A reshard to a master whose replica runs an older release
description: Do not move slots until every node has been upgraded.
dialect: [redis-8.8, valkey-9, redis-7.2.11]    # the last one has the RDB version of B

cluster:    # anchor: a slot that never migrates
  A: {slots: [7, anchor], keys: {7: 1}}
  B: {slots: [anchor], dialect: redis-7.2.11}
  B1: {replica-of: B}

servers: {failure-detection: false}

operator:
  steps:
    - {step: promote, to: B1, send: CLUSTER FAILOVER}
    - {step: await-B1, to: B1, send: CLUSTER NODES, until: replica B, retries: unlimited}
    - {step: await-A, to: A, send: CLUSTER NODES, until: replica B, retries: unlimited}
    - {step: 1, to: B1, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B1}
    - {step: 3, migrate-keys: 7, from: A, to: B1}
    - {step: 4, to: B1, send: CLUSTER SETSLOT 7 NODE B1}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B1}
    - {step: await-B, to: B, send: CLUSTER NODES, until: owner 7 B1, retries: unlimited}
    - {step: synced, to: B, send: INFO replication, until: "contains status:up", retries: unlimited}
    - {step: promote-back, to: B, send: CLUSTER FAILOVER}

max-delays: 0

check:
  always: [no-lost-writes]

expect:
  no-lost-writes: violated
  redis-7.2.11: {no-lost-writes: holds}
