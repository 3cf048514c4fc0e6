title: t
dialect: redis-8
cluster: {masters: 3}
operators:
  m:
    steps:
    - {step: m1, to: C, send: CLUSTER BUMPEPOCH}
    - {step: m2, to: B, send: CLUSTER BUMPEPOCH}
    - {step: m3, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: m4, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: m5, migrate-keys: 7, from: A, to: B}
    - {step: m6, to: B, send: CLUSTER NODES, until: greatest-epoch B, retries: unlimited}
    - {step: m7, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: m8, to: A, send: CLUSTER SETSLOT 7 NODE B}
