title: The master crashes soon after a manual failover and its reversal

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  A1: {replica-of: A}

skip-checks: [topology-replies-agree]

script:
  - {to: A1, send: CLUSTER FAILOVER}
  - {to: A, send: CLUSTER FAILOVER, after: 2s}
  - {crash: A, after: 2s}
