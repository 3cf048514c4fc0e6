title: Keys and slots
intro: |
  A Redis Cluster spreads its keys over several servers, called **nodes**. This one has three: A, B
  and C.

  A hash function turns each key's name into a number from 0 to 16383, the key's **slot**. Each
  node **owns** a range of slots, shown in the coloured bar, and stores only their keys.

  Type `SET alice 1` in the console. Then try `SET bob 2` and `SET eve 3`. A command goes to
  the node at the left of the input line. If that node refuses a key, choose another one there.
lesson: |
  The name of a key decides its slot, and the slot decides its node. A node that does not own the
  slot replies **MOVED** and names the owner. Client libraries follow such **redirections** for you.

  `CLUSTER KEYSLOT bob` shows the slot of any key.
hide: [epochs, time, views]
commands: steps
scenario: |
  cluster:
    A: {slots: [0-748, 749, 750-5460]}
    B: {slots: [5461-10922]}
    C: {slots: [10923-16383]}
any-order: true
goals:
  - {text: Store a key on A, sent: "A> SET", reply: OK}
  - {text: Store a key on B, sent: "B> SET", reply: OK}
  - {text: Store a key on C, sent: "C> SET", reply: OK}
moves:
  - A> SET alice 1
  - B> SET bob 2
  - C> SET eve 3
solution:
  - A> SET alice 1
  - B> SET bob 2
  - C> SET eve 3
