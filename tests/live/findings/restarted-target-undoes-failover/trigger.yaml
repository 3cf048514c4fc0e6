title: The failed target of a migration restarts after its successor has completed it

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
  - {to: B1, send: CLUSTER SETSLOT 3300 IMPORTING A}
  - {to: A, send: CLUSTER SETSLOT 3300 MIGRATING B1}
  - {to: A, send: MIGRATE B1 b 0 5000}
  - {to: B1, send: CLUSTER SETSLOT 3300 NODE B1}
  - {to: A, send: CLUSTER SETSLOT 3300 NODE B1}
  - {to: B1, send: SET c new, assert: is OK}
  # B must receive a heartbeat of A first. Without the delays, it does so in some runs.
  - {delay: [B, B1], by: 100ms, after: 20s}
  - {delay: [B, C], by: 100ms}
  - {restart: B}
  - {to: B1, send: READONLY, after: 15s}
  - {to: B1, send: GET c, assert: is new}
