title: "Control: the migration waits until B1 lists B as a replica"

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383], keys: {12182: [foo]}}
  B1: {replica-of: B}

skip-checks: [topology-replies-agree]

script:
  - {delay: [B, B1], by: 4s, symmetric: false}
  - {to: B1, send: CLUSTER FAILOVER FORCE}
  - {to: [B, C], send: CLUSTER NODES, assert: master B1, within: 1s}
  - {to: B1, send: CLUSTER NODES, assert: replica B, within: 20s}
  - {to: C, send: CLUSTER BUMPEPOCH}
  # A node sends a heartbeat when it reconnects.
  - {reset: [C, B1]}
  - {to: B1, send: CLUSTER NODES, assert: greatest-epoch C, within: 1s}
  - {migrate: 12182, to: B1, last-step: 3}
  - {delay: [C, B1], by: 6s, symmetric: false}
  - {to: B1, send: CLUSTER SETSLOT 12182 NODE B1, after: 3s}
  - {to: C, send: CLUSTER SETSLOT 12182 NODE B1}
  - {to: B1, send: CLUSTER COUNTKEYSINSLOT 12182, assert: is 1, after: 8s}
