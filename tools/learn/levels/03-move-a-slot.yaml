name: move-a-slot
title: Move a slot
intro: |
  Move slot 749 from A, the **source**, to B, the **destination**. That takes the six steps below;
  the button runs them one by one.

  Each node has its own **view** of who owns the slot. One that names itself **claims** it.
  `CLUSTER SETSLOT` changes one view, and `MIGRATE` moves the keys after the word `KEYS`.

  During the move, the slot is **open**: for a key that has left, A replies **ASK**, which means
  "try B". Watch what a client gets.
lesson: |
  Steps 1 and 2 open the slot: B is **importing** it and A is **migrating** it. Step 3 moves the
  keys. Steps 4 to 6 change the owner in each view, and close the slot.

  A client could read both keys at every moment. The next levels show how.
hide: [epochs, time]
commands: [MIGRATE <node> <key> 0 <timeout>, MIGRATE <node> <key> 0 <timeout> KEYS ...]
steps-in-order: true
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
  - {text: B has both keys, state: "B.key(alice) and B.key({alice}:cart)"}
  - {text: All nodes see B as the owner, state: owner(749) = B and no-open-slots}
mistakes:
  - text: >-
      A key has left A before step 2, so A does not send clients to B for it. They read (nil).
    state: >-
      (B.key(alice) or B.key({alice}:cart)) and A.owner(749) = A and A.migrating(749) = none
solution:
  - B> CLUSTER SETSLOT 749 IMPORTING A
  - A> CLUSTER SETSLOT 749 MIGRATING B
  - A> MIGRATE B "" 0 5000 KEYS alice {alice}:cart
  - B> CLUSTER SETSLOT 749 NODE B
  - A> CLUSTER SETSLOT 749 NODE B
  - C> CLUSTER SETSLOT 749 NODE B
