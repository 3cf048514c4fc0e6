# The fixed client of ask-treated-as-moved.yaml. It does not update its slot map on ASK and never
# receives MOVED.
title: ASK not treated as MOVED
description: ASK leaves the client's slot map unchanged, so the next command goes to the source.
dialect: [redis-7.0, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}2"]}}  # anchor: a slot that never migrates
  D: {epoch: 2, slots: [anchor], keys: {3300: ["{b}1"]}}

views:
  S: {migrating: {3300: D}}
  D: {importing: {3300: S}}

clients:
  max-moved: 0
  sessions:
    c:
      map: {3300: S}
      program: ["GET {b}1", "GET {b}2"]

check:
  always: [bounded-redirects, no-lost-writes, linearizable]

expect:
  bounded-redirects: holds
  no-lost-writes: holds
  linearizable: holds
