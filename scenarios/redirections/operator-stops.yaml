# Same as right-order.yaml, but the operator may abort between any two commands, without cleaning
# up.
title: Redirections during an aborted migration
description: Aborting a migration in the documented order causes no redirection loop.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor], keys: {7: ["k{41432}"]}}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  may-abort: true
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

clients:
  max-redirects: 2
  sessions:
    c:
      policy: {extends: careful, attempts: unlimited}
      map: {7: A}
      program: ["GET k{41432}", "GET new{41432}"]

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [bounded-redirects]
  eventually-always: [clients-terminate]

expect:
  bounded-redirects: holds
  clients-terminate: holds
