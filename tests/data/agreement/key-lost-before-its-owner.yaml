title: B takes a slot without its key, and then crashes
dialect: redis-7.0
cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: [b]}}
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
servers: {node-timeout-ms: 1000, failure-detection: false}
operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: 2, to: B, send: CLUSTER SETSLOT 3300 NODE B}
    - {step: 3, to: A, send: CLUSTER NODES, until: owner 3300 B, retries: unlimited}
faults: [{crash: B, after-step: 3, restart: never}]
check: {always: [slot-has-owner]}
