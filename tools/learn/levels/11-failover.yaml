name: failover
title: Failover
intro: |
  No slot moves in this level. A master replies to a write at once, and sends it to its replica only
  afterwards.

  Give `alice` a new value and get OK. Then make the cluster forget that write.

  Follow the failover with **Next change**: each master **suspects** a node that is silent. When
  most do, it has **failed**, and they vote for its replica.
lesson: |
  A1 won the vote of a majority of the masters and took a new config epoch, so all nodes accept its
  claim. But it has only the writes that reached it.

  With the command `WAIT`, a client can wait for the replicas. `MIGRATE` does not wait, so a
  failover of the destination can lose keys that were written long ago.
commands: [SET alice <value>]
slot: 749
scenario: |
  dialect: redis-7.0
  servers: {persist-keys: true}
  cluster:
    A: {slots: [0-748, 749, 750-5460]}
    B: {slots: [5461-10922]}
    C: {slots: [10923-16383]}
    A1: {replica-of: A}
    B1: {replica-of: B}
    C1: {replica-of: C}
  faults:
    - {crash: A, restart: never}
setup:
  - A> SET alice Alice
  - settle
goals:
  - text: Change `alice` on A
    reply: written
    node: A
    state: A.key(alice) and not A.key(alice) = Alice
  - {text: Let A1 replace A, state: A1.role = master}
  - {text: Read the old value, reply: read, node: A1, keys: [alice], state: A1.key(alice) = Alice}
mistakes:
  - text: You wrote the old value yourself. The cluster must lose the new one.
    reply: written
    node: A
    state: A.key(alice) = Alice
    after: 1
  - text: The write has reached A1, so it will survive the failover.
    state: not A1.key(alice) = Alice
  - text: A crashed before it had accepted a write.
    state: A.state = permanently-down
    before: 1
moves:
  - A> SET alice Alicia
  - crash A
  - settle
  - A1> GET alice
solution:
  - A> SET alice Alicia
  - crash A
  - settle
  - A1> GET alice
