title: t
dialect: redis-8
cluster: {masters: 3, replicas: 0}
operator:
  steps:
  - {step: 1, to: A, send: CLUSTER SETSLOT 7 NODE A}
  - {step: 2, to: A, send: CLUSTER SETSLOT 7 NODE B, on-error: continue}
