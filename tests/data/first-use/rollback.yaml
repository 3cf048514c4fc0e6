title: Roll back with STABLE after the keys have moved
cluster: {masters: 3, replicas: 1}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: undo-a, to: A, send: CLUSTER SETSLOT 7 STABLE}
    - {step: undo-b, to: B, send: CLUSTER SETSLOT 7 STABLE}
expect: outage
