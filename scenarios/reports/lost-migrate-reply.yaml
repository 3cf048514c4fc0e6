# Reported as redis/redis#1765, #1616 and #3796. D stores the key but replies too late, so MIGRATE
# fails and S keeps its copy, which remains authoritative. A client then deletes the key on S. From
# then on S replies ASK, and D serves the deleted value. While both copies exist, retrying MIGRATE
# fails with BUSYKEY.
title: A deleted key reappears after a MIGRATE timeout
description: A lost MIGRATE reply leaves two copies of a key, and DEL removes only one.
dialect: [redis-7.0, redis-3.0, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  D: {epoch: 2, slots: [anchor]}

operator:
  steps:
    - {step: 1, to: D, send: CLUSTER SETSLOT 3300 IMPORTING S}
    - {step: 2, to: S, send: CLUSTER SETSLOT 3300 MIGRATING D}
    - {step: 3, to: S, send: 'MIGRATE D "" 0 60000 KEYS {b}1', on-error: retry, retries: 1}

clients:
  max-redirects: 2
  sessions:
    c:
      map: {3300: S}
      program: ["DEL {b}1", "GET {b}1"]

servers: {max-migrate-timeouts: 1}

check:
  always: [no-lost-writes, linearizable]
  sometimes: [duplicate-key, command-refused]

expect:
  no-lost-writes: violated
  linearizable: violated
  duplicate-key: reached
  command-refused: reached
