# Same as right-order.yaml, but the client initially maps the slot to the bystander C.
title: Redirections with an incorrect initial slot map
description: A slot map that points to a third node adds one redirection.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor], keys: {7: ["k{41432}"]}}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

clients:
  max-redirects: 3
  sessions:
    c:
      policy: {extends: careful, attempts: unlimited}
      map: {7: C}
      program: ["GET k{41432}", "GET new{41432}"]

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [bounded-redirects]
  eventually-always: [clients-terminate]

expect:
  bounded-redirects: holds
  clients-terminate: holds
