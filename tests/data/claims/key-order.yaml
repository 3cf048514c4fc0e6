title: One key per MIGRATE; after BUSYKEY the operator rolls back and deletes what B has
cluster:
  A: {slots: [0-8191], keys: {7: ["a{41432}", "b{41432}"]}}
  B: {slots: [8192-16383], keys: {7: ["a{41432}"]}}
operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B, batch: 1, on-error: continue}
    - {step: undo1, to: A, send: CLUSTER SETSLOT 7 STABLE}
    - {step: undo2, to: B, send: FLUSHALL}
    - {step: undo3, to: B, send: CLUSTER SETSLOT 7 STABLE}
check: {always: [no-key-loss]}
