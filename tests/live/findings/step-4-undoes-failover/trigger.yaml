title: The destination stalls with SETSLOT NODE in its socket

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  B1: {replica-of: B}

servers: {node-timeout-ms: 3000}
skip-checks: [topology-replies-agree]

script:
  - {migrate: 3300, to: B, last-step: 3}
  - {to: B, send: SET c old}
  - {pause: B, after: 1s, for: 10s, background: true}
  - {to: B1, send: SET c new, assert: is OK, within: 9s, background: true}
  - {to: B, send: CLUSTER SETSLOT 3300 NODE B, on-error: continue}
  - {to: B1, send: READONLY, after: 5s}
  - {to: B1, send: GET c, assert: is new}
