title: "Control: the third failover starts more than 60 s after the first"

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  A1: {replica-of: A}

skip-checks: [topology-replies-agree]

script:
  - {to: A, send: SET b old}
  - {to: A1, send: CLUSTER FAILOVER}
  - {to: A, send: CLUSTER FAILOVER, after: 12s}
  - {to: A1, send: CLUSTER FAILOVER, after: 50s}
  - {to: A1, send: SET b new, assert: is OK, after: 3ms, within: 5s}
  - {to: A1, send: READONLY, after: 15s}
  - {to: A1, send: GET b, assert: is new}
  # The data also survives an automatic failover.
  - {crash: A1, after: 60s}
  - {to: A, send: CLUSTER NODES, assert: master A, within: 60s}
  - {to: A, send: GET b, assert: is new, within: 10s}
