title: t
cluster: {masters: 3, keys: {7: 0}}
operators:
  m:
    steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    may-abort: true
  watch:
    wait-for: m
    steps:
    - {step: w, to: A, send: PING}
  repair:
    wait-for: watch
    steps:
    - {step: r, to: A, send: CLUSTER SETSLOT 7 STABLE}
