# Lesson 4. The slot is partially migrated: one key is on A and one is on B. A client reads both
# through A and writes a new key. A serves the first request and redirects the other two to B. Each
# ASK applies to one command, which the client precedes with ASKING.
title: Client requests to an open slot
description: The source serves the keys that it holds and replies ASK for all others.
dialect: [redis-7.0, redis-3.0, redis-7.2, valkey-8.0]

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [12182, anchor], keys: {12182: ["{foo}1"]}}
  B: {epoch: 2, slots: [anchor], keys: {12182: ["{foo}2"]}}

views:
  A: {migrating: {12182: B}}
  B: {importing: {12182: A}}

clients:
  max-redirects: 1
  sessions:
    c:
      map: {12182: A}
      program: ["GET {foo}1", "GET {foo}2", "SET {foo}3 new"]

check:
  always: [bounded-redirects, linearizable]
  sometimes: [client-error, clients-terminate]

expect:
  bounded-redirects: holds
  linearizable: holds
  client-error: unreachable
  clients-terminate: reached
