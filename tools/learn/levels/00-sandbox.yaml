name: sandbox
title: Sandbox
intro: |
  Three masters with one replica each. Send any command to any node, and use a node's **⋯** menu to
  crash, pause or disconnect it. Time passes only when you let it.

  For example: run steps 1 to 4, crash B, and let it settle.
slot: 749
crash-map: [operator, A, B]
scenario: |
  dialect: redis-8
  servers: {persist-keys: true}
  cluster:
    A: {slots: [0-748, 749, 750-5460]}
    B: {slots: [5461-10922]}
    C: {slots: [10923-16383]}
    A1: {replica-of: A}
    B1: {replica-of: B}
    C1: {replica-of: C}
  max-delays: 0
setup:
  - A> SET alice Alice
  - A> SET {alice}:cart apples
  - settle
steps:
  - text: B prepares to receive the slot
    line: B> CLUSTER SETSLOT 749 IMPORTING A
  - text: A prepares to give it away
    line: A> CLUSTER SETSLOT 749 MIGRATING B
  - text: A moves the keys to B
    line: A> MIGRATE B "" 0 5000 KEYS alice {alice}:cart
    done: B.key(alice) and B.key({alice}:cart) and not A.key(alice)
  - text: B takes the slot
    line: B> CLUSTER SETSLOT 749 NODE B
  - text: A gives it up
    line: A> CLUSTER SETSLOT 749 NODE B
  - text: C learns the new owner
    line: C> CLUSTER SETSLOT 749 NODE B
