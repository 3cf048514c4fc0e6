# Between the two steps, A replies ASK for missing keys. B is not importing yet, so it redirects the
# client back to A, even after ASKING.
title: Redirections with MIGRATING before IMPORTING
description: If the source opens the slot first, the number of redirections is unbounded.
dialect: redis-7.0

cluster: {masters: 3, keys: {7: ["k{41432}"]}}    # A, B and C; A owns slot 7

operator:
  may-abort: true
  fair: true
  steps:
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

clients:
  max-redirects: 4
  sessions:
    c:
      policy: {extends: careful, attempts: unlimited}
      map: {7: A}
      program: ["GET k{41432}", "GET new{41432}"]

check:
  always: [bounded-redirects]
  eventually-always: [clients-terminate]

expect:
  bounded-redirects: violated
  clients-terminate: violated
