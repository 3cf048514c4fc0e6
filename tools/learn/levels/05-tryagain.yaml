name: tryagain
title: TRYAGAIN
intro: |
  The slot is open, and both keys are still on A, so `MGET alice {alice}:cart` works. If the keys
  are on different nodes, the reply is **TRYAGAIN**.

  To move one key to B, type `MIGRATE B alice 0 5000` on A. Keep the numbers: they mean "the
  default database" and "wait at most 5000 milliseconds".

  Split the keys and send the `MGET`. Then move the other key too, and read both on B. Remember
  `ASKING`.
lesson: |
  A command runs on one node. While its keys are split, neither node can run it. (The error calls
  the move "rehashing".)

  After TRYAGAIN, a client waits and repeats the command. So a move that stops halfway blocks such
  commands.
hide: [epochs, time]
commands: [MIGRATE <node> <key> 0 <timeout>, MIGRATE <node> <key> 0 <timeout> KEYS ...]
slot: 749
scenario: |
  dialect: redis-7.0
  servers: {persist-keys: true}
  cluster:
    A: {slots: [0-748, 749, 750-5460]}
    B: {slots: [5461-10922]}
    C: {slots: [10923-16383]}
setup:
  - A> SET alice Alice
  - A> SET {alice}:cart apples
  - B> CLUSTER SETSLOT 749 IMPORTING A
  - A> CLUSTER SETSLOT 749 MIGRATING B
goals:
  - text: Split the keys, and get a TRYAGAIN reply
    reply: TRYAGAIN
    keys: [alice, "{alice}:cart"]
    state: B.key(alice) or B.key({alice}:cart)
  - text: Then read both keys with one `MGET`
    reply: read
    node: B
    keys: [alice, "{alice}:cart"]
mistakes:
  - text: Both keys reached B before any command found them split.
    state: B.key(alice) and B.key({alice}:cart)
    before: 1
moves:
  - A> MIGRATE B alice 0 5000
  - A> MGET alice {alice}:cart
  - A> MIGRATE B {alice}:cart 0 5000
  - B> ASKING
  - B> MGET alice {alice}:cart
solution:
  - A> MIGRATE B alice 0 5000
  - A> MGET alice {alice}:cart
  - A> MIGRATE B {alice}:cart 0 5000
  - B> ASKING
  - B> MGET alice {alice}:cart
