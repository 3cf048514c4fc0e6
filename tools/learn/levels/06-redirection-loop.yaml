name: redirection-loop
title: Swap steps 1 and 2
intro: |
  Why does B prepare first? Find out by breaking the rule: run step 2, and leave out step 1.

  Then be a client that creates a key in the slot: type `SET {alice}:new 1` on A. Follow each
  redirection as a good client would: after ASK, type `ASKING` on B and repeat the command.
lesson: |
  A sends new keys to B, but B is not importing the slot and sends them back. The client is in a
  **redirection loop** until step 1 arrives. That is why the destination prepares first.
hide: [epochs, time]
commands: [SET <key> <value>]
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
goals:
  - {text: Open the slot on A only, state: A.migrating(749) = B and B.importing(749) = none}
  - {text: Get ASK from A, reply: ASK, node: A}
  - text: Try B right after `ASKING`, and get sent back to A
    reply: MOVED
    node: B
    keys: [749]
    asking: true
mistakes:
  - text: B is importing the slot, so it will serve the clients that A sends. There is no loop.
    state: B.importing(749) = A
moves:
  - A> SET {alice}:new 1
  - B> ASKING
  - B> SET {alice}:new 1
  - A> GET {alice}:absent  # if the learner has created the other key before step 2
solution:
  - A> CLUSTER SETSLOT 749 MIGRATING B
  - A> SET {alice}:new 1
  - B> ASKING
  - B> SET {alice}:new 1
