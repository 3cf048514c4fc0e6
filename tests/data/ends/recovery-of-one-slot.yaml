title: t
dialect: redis-8
cluster: {masters: 3, keys: {7: 0}}
operators:
  m:
    may-abort: true
    steps:
    - {step: m1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: m2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: m3, migrate-keys: 7, from: A, to: B}
    - {step: m4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: m5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: m6, to: B, send: CLUSTER SETSLOT 8 IMPORTING A}
    - {step: m7, to: A, send: CLUSTER SETSLOT 8 MIGRATING B}
    - {step: m8, migrate-keys: 8, from: A, to: B}
    - {step: m9, to: B, send: CLUSTER SETSLOT 8 NODE B}
    - {step: m10, to: A, send: CLUSTER SETSLOT 8 NODE B}
  n:
    wait-for: m
    steps:
    - {step: n1, to: A, send: CLUSTER SETSLOT 7 STABLE}
