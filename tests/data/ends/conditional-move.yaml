title: t
dialect: redis-8
cluster: {masters: 3}
operator:
  steps:
  - {step: 1, to: B, send: PING}
  - {step: 2, to: B, send: CLUSTER SETSLOT 7 NODE B, if: 1 failed}
