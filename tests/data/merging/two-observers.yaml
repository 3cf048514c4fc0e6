title: Verify on the other masters, roll back if the last has not heard
cluster: {masters: 4, replicas: 1}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 0-4 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 0-4 MIGRATING B}
    - {step: 3, migrate-keys: 0-4, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 0-4 NODE B}
    - {step: c, to: C, send: CLUSTER NODES, until: owner 4 B, retries: unlimited}
    - {step: d, to: D, send: CLUSTER NODES, expect: owner 4 B, on-error: continue}
    - {step: 5, to: A, send: CLUSTER SETSLOT 0-4 NODE B, if: d succeeded}
    - {step: undo, to: B, send: FLUSHALL, if: d failed}
