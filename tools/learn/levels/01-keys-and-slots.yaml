name: keys-and-slots
title: Keys and slots
intro: |
  A Redis Cluster spreads its keys over several servers, called **nodes**. This one has three: A, B
  and C.

  A fixed formula, the **hash**, turns each key's name into a number from 0 to 16383: the key's
  **slot**. Each node **owns** a range of slots, shown in the coloured bar, and stores only their
  keys.

  Type `SET alice 1` in the dark console. Then try `SET bob 2` and `SET eve 3`. Your commands go to
  A. To send them to another node, click that node.
lesson: |
  The name of a key decides its slot, and the slot decides its node. A node that does not own the
  slot replies **MOVED** and names the owner.

  A program that sends commands is a **client**. Real clients follow such **redirections** by
  themselves.

  `CLUSTER KEYSLOT bob` shows the slot of any key.
hide: [epochs, time, views]
commands: [SET ...]
scenario: |
  dialect: redis-7.0
  servers: {persist-keys: true}
  cluster:
    A: {slots: [0-748, 749, 750-5460]}
    B: {slots: [5461-10922]}
    C: {slots: [10923-16383]}
any-order: true
goals:
  - {text: Store a key on A, reply: written, node: A}
  - {text: Store a key on B, reply: written, node: B}
  - {text: Store a key on C, reply: written, node: C}
moves:
  - A> SET alice 1
  - B> SET bob 2
  - C> SET eve 3
solution:
  - A> SET alice 1
  - B> SET bob 2
  - C> SET eve 3
