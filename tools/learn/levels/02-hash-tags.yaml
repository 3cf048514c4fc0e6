name: hash-tags
title: Hash tags
intro: |
  `MGET` reads several keys at once. In a cluster, they must all be in the same slot. See what
  `MGET alice bob` does.

  If a key's name has a part in braces, that part alone decides the slot. It is called the **hash
  tag**. So `{alice}:cart` is always in the same slot as `alice`.

  Store such a key, then read it together with `alice`. You start on B; follow any MOVED reply.
lesson: |
  Hash tags keep related keys in one slot, and so on one node. A slot is the smallest unit that a
  cluster can move. In the next level you move slot 749 with both of its keys.
hide: [epochs, time, views]
commands: [SET ..., MSET ...]
node: B
scenario: |
  dialect: redis-7.0
  servers: {persist-keys: true}
  cluster:
    A: {slots: [0-748, 749, 750-5460]}
    B: {slots: [5461-10922]}
    C: {slots: [10923-16383]}
setup:
  - A> SET alice Alice
  - B> SET bob Bob
any-order: true
goals:
  - {text: Try one command on keys of different slots, reply: CROSSSLOT}
  - {text: "Store a key with the hash tag `{alice}`", reply: written, keys: ["{alice}"]}
  - {text: Read it and `alice` with one `MGET`, reply: read, keys: [alice, "{alice}"]}
moves:
  - B> MGET alice bob
  - A> SET {alice}:cart apples
  - A> MGET alice {alice}:cart
solution:
  - B> MGET alice bob
  - A> SET {alice}:cart apples
  - A> MGET alice {alice}:cart
