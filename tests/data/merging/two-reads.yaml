title: Two reads of one view
cluster: {masters: 3, replicas: 1}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 0-4 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 0-4 MIGRATING B}
    - {step: 3, migrate-keys: 0-4, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 0-4 NODE B}
    - {step: old, to: C, send: CLUSTER NODES, expect: owner 4 A, on-error: continue}
    - {step: new, to: C, send: CLUSTER NODES, expect: owner 4 B, on-error: continue, if: old succeeded}
    - {step: undo, to: B, send: FLUSHALL, if: new succeeded}
    - {step: 5, to: A, send: CLUSTER SETSLOT 0-4 NODE B}
