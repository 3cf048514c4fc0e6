title: The failed target of a migration rejoins before its successor completes it

cluster:
  A: {slots: [0-5460], keys: {3300: [b]}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  B1: {replica-of: B}

skip-checks: [topology-replies-agree]

script:
  - {to: B, send: SET c old}
  - {migrate: 3300, to: B, last-step: 2, after: 2s}
  - {crash: B, after: 1s}
  - {to: A, send: CLUSTER NODES, assert: master B1, within: 40s}
  - {restart: B, after: 20s}
  - {to: B, send: CLUSTER NODES, assert: replica B, within: 40s}
  - {sleep: 5s}
  - {to: B1, send: CLUSTER SETSLOT 3300 IMPORTING A}
  - {to: A, send: CLUSTER SETSLOT 3300 MIGRATING B1}
  - {to: A, send: MIGRATE B1 b 0 5000}
  - {to: B1, send: CLUSTER SETSLOT 3300 NODE B1}
  - {to: A, send: CLUSTER SETSLOT 3300 NODE B1}
  - {to: B1, send: SET c new, assert: is OK}
  - {to: B1, send: READONLY, after: 15s}
  - {to: B1, send: GET c, assert: is new}
