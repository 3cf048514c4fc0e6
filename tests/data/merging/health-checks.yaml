title: Health checks disagree
cluster: {masters: 3, replicas: 1}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 0-4 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 0-4 MIGRATING B}
    - {step: 3, migrate-keys: 0-4, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 0-4 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 0-4 NODE B}
    - {step: a, to: A, send: CLUSTER NODES, expect: failing C1, on-error: continue}
    - {step: b, to: B, send: CLUSTER NODES, expect: healthy C1, on-error: continue, if: a succeeded}
    - {step: undo, to: B, send: FLUSHALL, if: b succeeded}
faults: [{crash: C1, restart: never}]
