title: t
dialect: redis-8
cluster: {masters: 3}
operators:
  m:
    steps:
    - {step: m1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: m2, to: B, send: CLUSTER NODES, expect: greatest-epoch B}
    - {step: m3, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: m4, migrate-keys: 7, from: A, to: B}
    - {step: m5, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: m6, to: A, send: CLUSTER SETSLOT 7 NODE B}
  n:
    wait-for: m
    steps:
    - {step: n1, to: A, send: CLUSTER SETSLOT 7 STABLE}
    - {step: n2, to: B, send: CLUSTER SETSLOT 7 STABLE}
