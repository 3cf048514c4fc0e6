name: a-protocol-that-holds
title: A protocol that holds
intro: |
  These nodes run **handover**, a proposal that no server implements. Each slot has a **record**
  with a version. Only A can create the next one, and the newest wins.

  Step 3 now waits for B1, so let time pass. Try the attacks of levels 8 and 10: both fail.

  Then remove one rule in the menu at the top, and find the attack that returns.
lesson: |
  Without `slot-records`, epochs decide again, and the attacks of the earlier levels return.
  Without `restore-waits-for-shard`, A deletes keys that only B has.

  With all rules, no order of steps, messages and this crash loses anything. The price: a migration
  waits for every replica.
commands: [MIGRATE B alice 0 5000]
steps-in-order: true
slot: 749
without:
  - rule: slot-records
    intro: |
      These nodes run **handover** without the rule `slot-records`. A slot has no record, so B takes
      it in step 4, and the greater config epoch wins, as in Redis.

      A and B have the same epoch. Which attack returns?
  - rule: restore-waits-for-shard
    intro: |
      These nodes run **handover** without the rule `restore-waits-for-shard`. In step 3, B confirms
      the key at once, before B1 has a copy, and A deletes its own.

      The slot's record still protects its owner. What can happen to the key?
scenario: |
  dialect: handover
  servers: {persist-keys: true}
  cluster:
    A: {epoch: 2, slots: [0-748, 749, 750-5460], keys: {749: [alice]}}
    B: {epoch: 2, slots: [5461-10922]}
    C: {epoch: 1, slots: [10923-16383]}
    B1: {replica-of: B}
  faults:
    - {crash: B, restart: never}
  check: {always: [no-key-loss]}
setup:
  - B> CLUSTER SETSLOT 749 IMPORTING A
  - advance 10ms
  - A> CLUSTER SETSLOT 749 MIGRATING B
steps:
  - text: B prepares to receive the slot
    line: B> CLUSTER SETSLOT 749 IMPORTING A
  - text: A prepares to give it away
    line: A> CLUSTER SETSLOT 749 MIGRATING B
  - text: A moves the key to B
    line: A> MIGRATE B "" 0 5000 KEYS alice
    done: B.key(alice)
  - text: B is named as the owner
    line: B> CLUSTER SETSLOT 749 NODE B
  - text: A hands the slot over
    line: A> CLUSTER SETSLOT 749 NODE B
goals:
  - {text: Lose the slot or its key, state: unowned or not no-key-loss, settled: true}
mistakes:
  - text: "The attack has failed: B owns the slot, and both B and B1 have the key."
    state: owner(749) = B and B.state = up and B.key(alice) and B1.key(alice)
    settled: true
  - text: "The attack has failed: B1 has replaced B, with the slot and the key."
    state: owner(749) = B1 and B1.key(alice)
    settled: true
  - text: "The attack has failed: B has crashed, but A keeps the slot and the key."
    state: B1.role = master and owner(749) = A and A.key(alice)
    settled: true
moves: [crash B, settle]
solution:
  - A> MIGRATE B "" 0 5000 KEYS alice
  - B> CLUSTER SETSLOT 749 NODE B
  - settle
  - A> CLUSTER SETSLOT 749 NODE B
