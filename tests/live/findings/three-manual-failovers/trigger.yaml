title: Three manual failovers in one shard, 12 s apart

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
  - {to: A1, send: CLUSTER FAILOVER, after: 12s}
  - {to: A1, send: SET b new, assert: is OK, after: 3ms, within: 5s}
  - {to: A1, send: READONLY, after: 15s}
  - {to: A1, send: GET b, assert: is new}
