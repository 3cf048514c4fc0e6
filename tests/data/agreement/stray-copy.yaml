title: A stray copy is destroyed, and later the slot is stolen
cluster:
  A: {slots: [0-5460], keys: {3300: ["{b}1"]}}
  A1: {replica-of: A}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  C1: {replica-of: C}
servers: {persist-keys: false, node-timeout-ms: 2000}
script:
  - {to: C, send: CLUSTER SETSLOT 3300 IMPORTING A}
  - {to: A, send: 'MIGRATE C "" 0 5000 COPY KEYS {b}1'}
  - {to: C, send: CLUSTER SETSLOT 3300 STABLE}
  - {crash: C, for: 100ms}
  - {sleep: 10s}
  - {to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
  - {to: B, send: CLUSTER SETSLOT 3300 NODE B}
