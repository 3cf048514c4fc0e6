title: Write a procedure
intro: |
  Move slot 749 to B safely. The **model checker** attacks your commands: it delays messages, and
  crashes B at any moment. If a run goes wrong, it plays that **counterexample**.

  To wait, end a `CLUSTER NODES` line with a condition on that node's view, such as
  `until owner 749 B` or `until greatest-epoch C`. Remember levels 8 and 10.
lesson: |
  No run with two delays breaks your procedure, and no run with one delay and a crash of B leaves
  the slot without an owner. Few tests would hit those timings.

  A crash can still lose keys, as the **crash map** shows. The guarded procedure of Slotlab's
  documentation goes further, and disables failover during the move.

  `slotlab check` attacks your own procedures in the same way.
slot: 749
crash-map: [operator, B]
scenario: |
  cluster:
    A: {epoch: 2, slots: [0-748, 749, 750-5460], keys: {749: [alice, "{alice}:cart"]}}
    B: {epoch: 2, slots: [5461-10922]}
    C: {epoch: 1, slots: [10923-16383]}
    B1: {replica-of: B}
  faults:
    - {crash: B, restart: never}
  max-delays: 1
  check: {always: [slot-has-owner, no-key-loss]}
commands: steps
goals:
  - text: Without a crash, B gets the slot and its keys, and no client loops
    state: B.owner(749) = B and A.owner(749) = B and no-open-slots and no-orphaned-keys
  - text: If B crashes, the slot keeps an owner
mistakes:
  - text: B crashes, and B1 replaces it without slot 749, which A has given up
    state: B1.role = master and unowned
procedure: |
  B> CLUSTER SETSLOT 749 IMPORTING A
  A> CLUSTER SETSLOT 749 MIGRATING B
  A> MIGRATE B "" 0 5000 KEYS alice {alice}:cart
  B> CLUSTER SETSLOT 749 NODE B
  A> CLUSTER SETSLOT 749 NODE B
  C> CLUSTER SETSLOT 749 NODE B
solution:
  - B> CLUSTER NODES until greatest-epoch A
  - B> CLUSTER SETSLOT 749 IMPORTING A
  - A> CLUSTER SETSLOT 749 MIGRATING B
  - A> MIGRATE B "" 0 5000 KEYS alice {alice}:cart
  - B> CLUSTER SETSLOT 749 NODE B
  - B1> CLUSTER NODES until owner 749 B
  - A> CLUSTER SETSLOT 749 NODE B
  - C> CLUSTER SETSLOT 749 NODE B
