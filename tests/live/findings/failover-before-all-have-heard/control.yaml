title: "Control: the replica learns of the migration first"

cluster:
  A: {slots: [0-5460], keys: {3300: ["{b}1", "{b}2", "{b}3"]}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  A1: {replica-of: A}
  C1: {replica-of: C}

skip-checks: [topology-replies-agree]

script:
  - {migrate: 3300, to: B}
  - {to: [A, A1, C], send: CLUSTER NODES, assert: epoch 6 B, within: 20s}
  - {to: C1, send: CLUSTER NODES, assert: epoch 6 B, within: 20s}
  - {crash: C1}
  # B misses the failover.
  - {crash: B}
  - {to: A1, send: CLUSTER FAILOVER}
  - {to: A, send: CLUSTER NODES, assert: replica A, within: 5s}
  # C1 learns of it from A, and B from C1.
  - {pause: A1}
  - {restart: C1}
  - {to: C1, send: CLUSTER NODES, assert: replica A, within: 5s}
  - {pause: A}
  - {restart: B}
  - {resume: A, after: 1s}
  - {resume: A1}
  - {to: B, send: CLUSTER COUNTKEYSINSLOT 3300, assert: is 3, after: 1s}
