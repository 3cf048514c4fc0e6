title: A stale read, and later the key is destroyed
dialect: redis-7.0
cluster:
  A: {slots: [3300, anchor], keys: {3300: ["{b}1"]}}
  B: {slots: [7365, anchor]}
  A1: {replica-of: A, keys: {3300: 0}}
operator:
  fair: true
  steps:
    - {step: w, to: B, send: CLUSTER COUNTKEYSINSLOT 7365, until: is 1, retries: unlimited}
    - {step: 1, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: 2, to: B, send: CLUSTER SETSLOT 3300 NODE B}
clients:
  sessions:
    c: {reads-from: A1, program: ["GET {b}1", "SET {c}go 1"]}
max-delays: 1
