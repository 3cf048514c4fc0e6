title: A rollback that loses the keys
cluster: {masters: 3, replicas: 1}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
expect: outage
