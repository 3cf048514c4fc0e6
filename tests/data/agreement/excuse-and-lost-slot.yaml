title: A key dies with its node, and the slot is lost by a wrong order of steps
dialect: redis-7.0
cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: [b]}}
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
servers: {node-timeout-ms: 1000, persist-keys: false,
          failure-detection: false}
operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A, on-error: continue}
    - {step: 2, migrate-keys: 3300, from: A, to: B, on-error: continue}
    - {step: 3, to: A, send: CLUSTER SETSLOT 3300 NODE B, on-error: continue}
faults: [{crash: B, after-step: 3, restart: never}]
check: {always: [no-key-loss]}
expect: {no-key-loss: holds}
