title: A protocol that holds
intro: |
  These nodes run **handover**, a proposal that no server implements. Each slot has a **record**
  with a version. Only A can create the next one, and the newest wins.

  Step 3 now waits for B1, so let time pass. Try the attacks of levels 8 and 10: both fail.

  Then remove one rule in the menu at the top, and find the attack that returns.
lesson: |
  Without `slot-records`, epochs decide again, and the collision of level 10 deletes the keys.
  Without `restore-waits-for-shard`, A deletes keys that only B has.

  With all rules, no order of steps, messages and this crash loses anything. The price: a migration
  waits for every replica.
commands: steps
slot: 749
without: [slot-records, restore-waits-for-shard]
scenario: |
  dialect: handover
  cluster:
    A: {epoch: 2, slots: [0-748, 749, 750-5460], keys: {749: [alice]}}
    B: {epoch: 2, slots: [5461-10922]}
    C: {epoch: 1, slots: [10923-16383]}
    B1: {replica-of: B}
  faults:
    - {crash: B, restart: never}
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
  - text: B is named as the owner
    line: B> CLUSTER SETSLOT 749 NODE B
  - text: A hands the slot over
    line: A> CLUSTER SETSLOT 749 NODE B
goals:
  - {text: Lose the slot or its key, state: unowned or not no-key-loss, settled: true}
moves: [crash B, settle]
solution:
  - A> MIGRATE B "" 0 5000 KEYS alice
  - B> CLUSTER SETSLOT 749 NODE B
  - settle
