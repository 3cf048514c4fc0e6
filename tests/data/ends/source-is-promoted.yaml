title: t
dialect: redis-8
cluster: {A: {slots: [7], keys: {}}, B: {slots: [8]}, C: {slots: [9]}}
operators:
  m:
    steps:
    - {step: m1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: m2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: m3, migrate-keys: 7, from: A, to: B}
    - {step: m4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: m5, to: A, send: CLUSTER NODES, until: replica A, retries: unlimited}
    - {step: m6, to: A, send: ROLE, until: contains connected, retries: unlimited}
    - {step: m7, to: A, send: CLUSTER FAILOVER}
