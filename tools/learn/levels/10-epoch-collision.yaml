name: epoch-collision
title: Equal epochs
intro: |
  A and B have the same config epoch: a **collision**. As soon as A hears from B, it ends the
  collision by taking a greater epoch.

  In step 4, B takes a new epoch only if it knows a greater one than its own.

  Keep the order and crash nothing. Choose when time passes, and lose the slot.
lesson: |
  A resolved the collision after step 4, while it still claimed the slot. Its new epoch beat B, so
  B returned the slot and deleted the keys. Step 5 then made A give it up too.

  Move slots only when all masters have different epochs.
steps-in-order: true
slot: 749
scenario: |
  dialect: redis-7.0
  servers: {persist-keys: true}
  cluster:
    A: {epoch: 2, slots: [0-748, 749, 750-5460]}
    B: {epoch: 2, slots: [5461-10922]}
    C: {epoch: 1, slots: [10923-16383]}
setup:
  - A> SET alice Alice
  - A> SET {alice}:cart apples
  - B> CLUSTER SETSLOT 749 IMPORTING A
  - A> CLUSTER SETSLOT 749 MIGRATING B
  - A> MIGRATE B "" 0 5000 KEYS alice {alice}:cart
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
goals:
  - {text: Make B take the slot with the epoch of A, state: not one-owner}
  - {text: Make B return the slot to A, state: B.owner(749) = A}
  - {text: Leave the slot without an owner, state: unowned}
mistakes:
  - text: The collision was resolved before step 4, so B will take an epoch that wins.
    state: unique-epochs
    before: 1
  - text: A gave up its claim before it could win with a greater epoch.
    state: A.owner(749) = B and B.owner(749) = B
moves: [settle]
solution:
  - B> CLUSTER SETSLOT 749 NODE B
  - settle
  - A> CLUSTER SETSLOT 749 NODE B
