# Same as right-order.yaml, with a command on two existing keys that are migrated one at a time.
# While they are on different nodes, the source replies TRYAGAIN, which does not count as a
# redirection.
title: Redirections of a command on two existing keys
description: A command on two keys must wait until both are on the same node.
dialect: redis-7.0

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [7, anchor], keys: {7: ["k{41432}", "l{41432}"]}}
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3a, to: A, send: 'MIGRATE B "" 0 60000 KEYS k{41432}'}
    - {step: 3b, to: A, send: 'MIGRATE B "" 0 60000 KEYS l{41432}'}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

clients:
  max-redirects: 2
  sessions:
    c:
      policy: {extends: careful, attempts: unlimited}
      map: {7: A}
      program: ["MGET k{41432} l{41432}"]

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [bounded-redirects]
  eventually-always: [clients-terminate]

expect:
  bounded-redirects: holds
  clients-terminate: holds
