# SplitByNode groups keys by node according to the client's slot map. It guarantees at most one
# MOVED per group only if one node owns all the keys. Here one of two slots has since migrated to D,
# and the keys alternate between the slots, so a connection that follows each MOVED is redirected
# every time.
title: A SplitByNode group with two owners
description: Keys that alternate between two owners cause one MOVED per change of owner.
dialect: redis-7.0

cluster:    # anchor: a slot that never migrates
  S: {epoch: 1, slots: [5061, anchor], keys: {5061: ["bar", "{bar}2"]}}
  D: {epoch: 2, slots: [3300, anchor], keys: {3300: ["b", "{b}2"]}}

clients:
  max-redirects: 1
  max-moved: 3
  sessions:
    c:
      policy: redisc
      map: {3300: S, 5061: S}
      program: ["GET b", "GET bar", "GET {b}2", "GET {bar}2"]

check:
  always: [bounded-redirects, linearizable]

expect:
  bounded-redirects: violated
  linearizable: holds
