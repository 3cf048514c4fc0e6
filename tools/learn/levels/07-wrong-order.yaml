name: wrong-order
title: Swap steps 4 and 5
intro: |
  A node that owns slots is a **master**. Each now has a **replica** that copies its keys. If a
  master crashes, the others notice after 15 seconds and vote for its replica to take over: a
  **failover**.

  Nodes learn only from **messages**, which arrive when you let time pass. **Next change** runs to
  the next event; **Let it settle** runs until nothing changes any more.

  Run step 5 too early, then press **Crash** on B. While a slot has no working owner, clients get
  the error **CLUSTERDOWN**.
lesson: |
  A gave the slot away, and B crashed before taking it. A replica inherits only what its master
  owned, so no node owns slot 749, although B1 has its keys.

  The nodes refuse clients until a person repairs the cluster. This is why step 4 comes before
  step 5.
hide: [epochs]
slot: 749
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
  - {text: Make A give up the slot before B takes it, state: A.owner(749) = B and B.owner(749) = A}
  - text: Crash B, and let the cluster settle
    state: B1.role = master and unowned
    settled: true
mistakes:
  - text: B has taken the slot, which closes the gap between the two steps.
    state: B.owner(749) = B
  - text: A still owned the slot when B failed, and keeps it. Send step 5 first.
    state: A.owner(749) = A and B1.role = master
moves: [crash B, settle]
solution:
  - A> CLUSTER SETSLOT 749 NODE B
  - crash B
  - settle
