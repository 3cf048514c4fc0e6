name: ask
title: ASK and ASKING
intro: |
  This time you are the client. The move has stopped halfway: `alice` is already on B, but A still
  owns the slot and has the other key.

  A answers **ASK** for a key that it no longer has. That means "try B, just this once". B does not
  own the slot yet, so it serves you only if you send it the command `ASKING` right before.

  Start with `GET alice` on A.
lesson: |
  MOVED says that a slot has another owner, so a client remembers it. ASK concerns one command: the
  next key may still be on A.

  Without `ASKING`, B sends clients to A first. So a key is never created on B while A still has it.
hide: [epochs, time]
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
  - B> CLUSTER SETSLOT 749 IMPORTING A
  - A> CLUSTER SETSLOT 749 MIGRATING B
  - A> MIGRATE B alice 0 5000
any-order: true
goals:
  - {text: Get an ASK reply from A, reply: ASK, node: A}
  - {text: Read `alice` from B, reply: read, node: B, keys: [alice]}
moves:
  - A> GET alice
  - B> ASKING
  - B> GET alice
solution:
  - A> GET alice
  - B> ASKING
  - B> GET alice
