title: An unrelated partition during a failover, and later the slot is stolen
cluster:
  A: {slots: [0-5460], keys: {3300: ["{b}1"]}}
  A1: {replica-of: A}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  C1: {replica-of: C}
servers: {persist-keys: false, node-timeout-ms: 2000}
script:
  - {partition: [A1, C1]}
  - {crash: A}
  - {to: B, send: CLUSTER NODES, assert: owner 3300 A1, within: 20s}
  - {heal: [A1, C1]}
  - {sleep: 10s}
  - {to: B, send: CLUSTER SETSLOT 3300 IMPORTING A1}
  - {to: B, send: CLUSTER BUMPEPOCH}
  - {to: B, send: CLUSTER SETSLOT 3300 NODE B}
