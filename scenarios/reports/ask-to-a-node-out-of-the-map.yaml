# The fixed client of ask-to-a-node-the-client-does-not-know.yaml. It follows redirections to any
# node.
title: A client follows ASK to a node outside its slot map
description: A client must connect to nodes that it knows only from an ASK reply.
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
      map: {3300: S}
      program: ["GET {b}1"]

check:
  always: [bounded-redirects, linearizable]
  sometimes: [client-error]

expect:
  bounded-redirects: holds
  linearizable: holds
  client-error: unreachable
