# Same as right-order.yaml, with a command that creates two keys. While the slot is open, the source
# replies ASK and the destination replies TRYAGAIN. Each retry starts at the source and adds one
# redirection.
title: Redirections of a command that creates two keys
description: A command that creates two keys loops until the slot is closed.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

clients:
  max-redirects: 4
  sessions:
    c:
      policy: {extends: careful, attempts: unlimited}
      map: {7: A}
      program: ["MSET k{41432} 1 l{41432} 2"]

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [bounded-redirects]
  eventually-always: [clients-terminate]

expect:
  bounded-redirects: violated
  clients-terminate: holds
