title: Write a procedure
intro: |
  Move slot 749 to B safely. The **model checker** runs your commands with every possible timing
  of the messages. If one timing goes wrong, it plays that **counterexample**.

  To wait, end a `CLUSTER NODES` line with a condition on that node's view, such as
  `until owner 749 B` or `until greatest-epoch C`.
lesson: |
  Your procedure is safe under every timing, on this cluster and without faults. That is more than
  any number of test runs can show.

  `slotlab check` does the same for your own procedures, also with crashes and failovers. The
  **Findings** replay what it found in real tools.
slot: 749
scenario: |
  cluster:
    A: {epoch: 2, slots: [0-748, 749, 750-5460], keys: {749: [alice, "{alice}:cart"]}}
    B: {epoch: 2, slots: [5461-10922]}
    C: {epoch: 1, slots: [10923-16383]}
  check: {always: [slot-has-owner, no-key-loss]}
  expect: {slot-has-owner: holds, no-key-loss: holds}
commands: steps
goals:
  - text: B ends up with the slot and its keys, and no client loops
    state: B.owner(749) = B and A.owner(749) = B and no-open-slots and no-orphaned-keys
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
  - A> CLUSTER SETSLOT 749 NODE B
  - C> CLUSTER SETSLOT 749 NODE B
