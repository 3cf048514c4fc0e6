name: your-procedure
title: Write a procedure
intro: |
  Edit the list of commands, your **procedure**, so that it moves slot 749 to B. The
  **checker** attacks it: it delays messages, and crashes B at any moment. If a run goes wrong, it
  plays that **counterexample**. Remember levels 8 and 10.

  A line can wait for a node's view. `C> CLUSTER NODES until owner 749 B` waits until C thinks that
  B owns the slot. With `until greatest-epoch B`, it waits until C sees B's epoch above all others.
lesson: |
  The checker found no failure with two delays, or with one delay and a crash of B. That is not a
  proof: with two delays and a crash, old heartbeats can still make B1 forget the slot.

  A crash can also lose keys, as the crash map shows. Turning failover off during the move makes
  that rarer.

  `slotlab check` attacks your own procedures, with more delays.
slot: 749
crash-map: [operator, B]
scenario: |
  dialect: redis-7.0
  servers: {persist-keys: true}
  cluster:
    # The IDs decide who wins the collision of epochs. With them, no order is left open.
    A: {epoch: 2, slots: [0-748, 749, 750-5460], keys: {749: [alice, "{alice}:cart"]},
        id: "0101010101010101010101010101010101010101"}
    B: {epoch: 2, slots: [5461-10922], id: "0202020202020202020202020202020202020202"}
    C: {epoch: 1, slots: [10923-16383], id: "0303030303030303030303030303030303030303"}
    B1: {replica-of: B, id: "0404040404040404040404040404040404040404"}
  faults:
    - {crash: B, restart: never}
  max-delays: 1
  check: {always: [slot-has-owner, no-key-loss, no-lost-writes]}
commands: [MIGRATE ..., CLUSTER SETSLOT 749 ..., CLUSTER BUMPEPOCH]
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
