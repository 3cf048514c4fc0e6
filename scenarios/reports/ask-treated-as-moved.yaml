# Reported as redis/jedis#744. One key of the slot is on D and the other is still on S. A client
# that updates its slot map on ASK sends its next command to D, and receives MOVED for each key that
# is still on S. No data is lost.
title: ASK treated as MOVED
description: ASK applies to one command and MOVED to the slot. Confusing them adds redirections.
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
      policy: map-on-ask
      map: {3300: S}
      program: ["GET {b}1", "GET {b}2"]

check:
  always: [bounded-redirects, no-lost-writes, linearizable]

expect:
  bounded-redirects: violated
  no-lost-writes: holds
  linearizable: holds
