# Lesson 3. The first two steps of the documented procedure run while a client writes a new key to
# A. Once A is migrating, it redirects the client to B, which is already importing.
title: IMPORTING before MIGRATING
description: In the documented order, the destination accepts every redirected request.
dialect: [redis-7.0, redis-3.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [12182, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 12182 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 12182 MIGRATING B}

clients:
  max-redirects: 1
  sessions:
    c:
      map: {12182: A}
      program: [SET foo new]

check:
  always: [slot-has-owner, bounded-redirects]
  sometimes: [clients-terminate, client-error]

expect:
  slot-has-owner: holds
  bounded-redirects: holds
  clients-terminate: reached
  client-error: unreachable
