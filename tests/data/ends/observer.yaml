title: t
dialect: redis-8
cluster: {masters: 3}
operators:
  m:
    may-abort: true
    steps:
    - {step: m1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: m2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: m3, migrate-keys: 7, from: A, to: B}
    - {step: m4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: m5, to: A, send: CLUSTER SETSLOT 7 NODE B}
  n:
    wait-for: m
    steps:
    - {step: n1, to: A, send: CLUSTER COUNTKEYSINSLOT 7}
