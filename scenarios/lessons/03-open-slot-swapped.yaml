# Lesson 3. Same as 03-open-slot.yaml, with the two steps swapped. A redirects the client to B,
# which is not importing yet and redirects it back. The slot keeps its owner, but the client is in a
# redirection loop.
title: MIGRATING before IMPORTING
description: The source redirects clients to a destination that does not accept them yet.
dialect: [redis-7.0, redis-3.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [12182, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}

operator:
  steps:
    - {step: 2, to: A, send: CLUSTER SETSLOT 12182 MIGRATING B}
    - {step: 1, to: B, send: CLUSTER SETSLOT 12182 IMPORTING A}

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
  bounded-redirects: violated
  clients-terminate: reached
  client-error: reached
