name: atomic-migration
title: Atomic migration
intro: |
  Redis 8 and its relative Valkey 9 can move a slot with one command: an **atomic migration**. B
  copies the keys, A pauses writes and hands the slot over, and B announces its claim. If A hears
  nothing for 10 seconds, it gives up and serves the slot again.

  There are no steps left to swap. Follow the move with **Next change**, and find what can still
  fail. You may crash B once, and restart it with what it had saved to disk.
lesson: |
  B saved its claim to disk and crashed before announcing it. A gave up waiting and accepted your
  write. Then B came back with a greater epoch and an older copy, and won.

  Atomic migration removes open slots, ASK and TRYAGAIN. But A and B can still disagree on whether
  the slot was handed over.
commands: [SET alice <value>]
slot: 749
scenario: |
  cluster:
    A: {slots: [0-748, 749, 750-5460]}
    B: {slots: [5461-10922]}
    C: {slots: [10923-16383]}
  dialect: redis-8
  servers: {persist-keys: true, require-full-coverage: false}
  faults:
    - {crash: B}
setup:
  - A> SET alice Alice
steps:
  - text: B imports the slot
    line: B> CLUSTER MIGRATION IMPORT 749 749
goals:
  - text: Crash B when only B knows that it owns the slot
    state: B.state = down and B.owner(749) = B and A.owner(749) = A
  - text: Change `alice` on A
    reply: written
    node: A
    state: A.key(alice) and not A.key(alice) = Alice
  - text: Make the cluster return to the old value
    state: B.state = up and owner(749) = B and B.key(alice) = Alice
mistakes:
  - text: You wrote the old value yourself. The cluster must lose the new one.
    reply: written
    node: A
    state: A.key(alice) = Alice
    after: 2
  - text: B crashed before it owned the slot, so A simply keeps it.
    state: B.state = down and B.owner(749) = A
  - text: The claim of B has reached another node, so the handover is complete.
    state: A.owner(749) = B or C.owner(749) = B
    before: 1
  - text: That write comes too early, since B copies it. Write once B has crashed.
    reply: written
    state: not A.key(alice) = Alice
    before: 1
moves:
  - next
  - crash B
  - settle
  - A> SET alice Alicia
  - restart B
solution:
  - B> CLUSTER MIGRATION IMPORT 749 749
  - next
  - next
  - next
  - next
  - crash B
  - settle
  - A> SET alice Alicia
  - restart B
  - settle
