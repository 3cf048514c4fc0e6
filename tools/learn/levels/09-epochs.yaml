name: epochs
title: Config epochs
intro: |
  Masters keep repeating their claims in messages called **heartbeats**. Each claim carries the
  master's **config epoch**, a number that grows when it takes a slot in step 4. When two claims
  conflict, the greater epoch wins, and the loser deletes its keys in the slot.

  After a careless repair, all three masters claim slot 749. Each of them will accept `SET alice 1`.
  Predict the winner, and write there before any message arrives.
lesson: |
  Neither the first claim nor the last one wins, only the greatest config epoch. Step 4 relies on
  that: B raises its epoch above all that it knows, so its claim beats the old claim of A.
commands: [SET alice <value>]
slot: 749
scenario: |
  dialect: redis-7.0
  servers: {persist-keys: true}
  cluster:
    A: {epoch: 4, slots: [0-748, 749, 750-5460]}
    B: {epoch: 7, slots: [5461-10922]}
    C: {epoch: 5, slots: [10923-16383]}
  views:
    B: {owners: {749: B}}
    C: {owners: {749: C}}
goals:
  - text: Write `alice` on the master that will win
    state: B.key(alice) and A.owner(749) = A and C.owner(749) = C
  - text: Let the cluster settle, and keep the key
    state: views-agree and B.key(alice)
    settled: true
mistakes:
  - text: >-
      That master accepted the write, but another has a greater epoch. Let the cluster settle to
      see the key deleted.
    state: A.key(alice) or C.key(alice)
  - text: A message has arrived before you made your prediction.
    state: not (A.owner(749) = A and C.owner(749) = C)
    before: 1
moves:
  - A> SET alice 1
  - B> SET alice 1
  - C> SET alice 1
  - settle
solution:
  - B> SET alice 1
  - settle
