title: t
dialect: redis-8
cluster: {masters: 3}
operator:
  steps:
  - {step: 1, to: B, send: CLUSTER REPLICATE C, on-error: continue}
  - {step: 2, to: B, send: CLUSTER REPLICATE A, on-error: continue}
  - {step: 3, to: B, send: PING, if: 1 failed}
