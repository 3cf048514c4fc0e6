# Lesson 2. Slot 12182 and its key have migrated from A to B, but C still maps the slot to A. A
# client that starts at C is redirected to A and then to B. Gossip would correct C, so it is off.
title: Two redirections
description: Each node replies MOVED from its own slot map, so a stale map adds one hop.
dialect: [redis-7.0, redis-3.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [anchor]}    # anchor: a slot that never migrates
  B: {epoch: 3, slots: [12182, anchor], keys: {12182: [foo]}}
  C: {epoch: 2, slots: [anchor]}

views:
  C: {owners: {12182: A}}

clients:
  max-redirects: 2
  sessions:
    c:
      map: {12182: C}
      program: [GET foo, GET foo]

network: {suppress-heartbeats: [A, B, C]}

check:
  always: [bounded-redirects, linearizable]
  sometimes: [clients-terminate]

expect:
  bounded-redirects: holds
  linearizable: holds
  clients-terminate: reached
