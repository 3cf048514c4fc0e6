title: Write a procedure
intro: |
  Edit the list of commands, your **procedure**, so that it moves slot 749 to B safely. The
  **checker** attacks it: it delays messages, and crashes B at any moment. If a run goes wrong, it
  plays that **counterexample**. Remember levels 8 and 10.

  A line can wait for a node's view. `C> CLUSTER NODES until owner 749 B` waits until C thinks that
  B owns the slot. With `until greatest-epoch B`, it waits until C sees B's epoch above all others.
lesson: |
  Your procedure survives any two delayed messages. With one of them and a crash of B, the slot
  keeps an owner. Few tests would hit those timings.

  A crash can still lose keys, as the crash map shows. To prevent that too, turn failover off during
  the move.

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
  check: {always: [slot-has-owner, no-key-loss, no-lost-writes]}
commands: steps
goals:
  - text: Without a crash, B gets the slot, and clients can always read its keys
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
