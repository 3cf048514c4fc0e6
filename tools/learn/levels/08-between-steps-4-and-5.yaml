name: between-steps-4-and-5
title: Between steps 4 and 5
intro: |
  Is the right order safe? After step 4, B sends its claim to the other nodes. These messages need
  time to arrive, and if B crashes, they are lost.

  Keep the order, and still lose the slot. You may crash B. A keeps the slot until it gets step 5 or
  that claim.

  A click on a message delivers it, and **hold** keeps it back. You need neither here.
lesson: |
  B replied OK to step 4, but no other node had its claim. Step 5 made A give up the slot, and B1
  took over without it.

  The right order shrinks the gap to about a millisecond, but does not close it. The **crash map**
  shows what other failures do.
hide: [epochs]
steps-in-order: true
slot: 749
crash-map: [operator, A, B]
scenario: |
  dialect: redis-7.0
  servers: {persist-keys: true}
  cluster:
    A: {slots: [0-748, 749, 750-5460]}
    B: {slots: [5461-10922]}
    C: {slots: [10923-16383]}
    A1: {replica-of: A}
    B1: {replica-of: B}
    C1: {replica-of: C}
  faults:
    - {crash: B, restart: never}
setup:
  - A> SET alice Alice
  - A> SET {alice}:cart apples
  - B> CLUSTER SETSLOT 749 IMPORTING A
  - A> CLUSTER SETSLOT 749 MIGRATING B
  - A> MIGRATE B "" 0 5000 KEYS alice {alice}:cart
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
goals:
  - {text: Make B take the slot, state: B.owner(749) = B}
  - text: Let B1 replace B, with no owner for slot 749
    state: B1.role = master and unowned
    settled: true
mistakes:
  - text: B crashed before step 4, so the steps cannot continue in the right order.
    state: B.state = permanently-down and B.owner(749) = A
  - text: B1 has learned that B owns the slot, so it will inherit the slot if B fails.
    state: B1.owner(749) = B
  - text: A master has B's claim. It will tell B1 before the failover, so B1 inherits the slot.
    state: A.epoch(B) > 2 or C.epoch(B) > 2
moves: [crash B, settle]
solution:
  - B> CLUSTER SETSLOT 749 NODE B
  - A> CLUSTER SETSLOT 749 NODE B
  - crash B
  - settle
