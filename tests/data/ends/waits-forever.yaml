title: t
dialect: redis-8
cluster: {masters: 3, replicas: 0}
operator:
  steps:
  - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
  - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
  - {step: 3, migrate-keys: 7, from: A, to: B}
  - {step: 4, to: B, send: CLUSTER NODES, until: greatest-epoch B, retries: unlimited}
  - {step: 5, to: B, send: CLUSTER SETSLOT 7 NODE B}
  - {step: 6, to: A, send: CLUSTER SETSLOT 7 NODE B}
  - {step: 7, to: C, send: CLUSTER SETSLOT 7 NODE B}
