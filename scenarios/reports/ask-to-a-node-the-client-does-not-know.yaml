# Reported as redis/ioredis#341. D owns no slots yet, so CLUSTER SLOTS does not list it. A client
# that connects only to nodes in its slot map cannot follow an ASK to D. See
# ask-to-a-node-out-of-the-map.yaml for the fixed client.
title: A client cannot follow ASK to a node outside its slot map
description: A new master can be the target of ASK before it appears in any slot map.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [3300, anchor]}    # anchor: a slot that never migrates
  D: {epoch: 2, keys: {3300: ["{b}1"]}}

views:
  S: {migrating: {3300: D}}
  D: {importing: {3300: S}}

clients:
  sessions:
    c:
      policy: known-nodes-only
      map: {3300: S}
      program: ["GET {b}1"]

check:
  always: [bounded-redirects, linearizable]
  sometimes: [client-error]

expect:
  bounded-redirects: violated
  linearizable: holds
  client-error: reached
