title: A stale read, and later the key is destroyed
cluster:
  A: {slots: [0-5460]}
  A1: {replica-of: A}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  C1: {replica-of: C}
servers: {node-timeout-ms: 15000}
clients:
  sessions:
    c: {reads-from: A1, program: ["SET {b}x 1", "SET {b}x 2", "GET {b}x"]}
script:
  - {delay: [A, A1], by: 3s, for: 4s}
  - {to: A1, send: DBSIZE, assert: is 1, within: 20s}
  - {sleep: 10s}
  - {to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
  - {to: B, send: CLUSTER SETSLOT 3300 NODE B}
  - {to: B, send: "EXISTS {b}x", assert: is 0, after: 3s}
check: {always: [no-lost-writes, linearizable]}
