title: t
dialect: redis-8
cluster: {masters: 3, keys: {3300: 0}}
operator:
  steps:
  - {step: 1, to: A, send: SET b 1}
  - {step: 2, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
  - {step: 3, to: A, send: CLUSTER SETSLOT 3300 MIGRATING B}
  - {step: 4, migrate-keys: 3300, from: A, to: B}
  - {step: 5, to: B, send: CLUSTER SETSLOT 3300 NODE B}
  - {step: 6, to: A, send: CLUSTER SETSLOT 3300 NODE B}
