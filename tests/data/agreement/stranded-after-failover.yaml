title: After a failover, the operator strands a key
dialect: redis-7.0
cluster:
  A: {slots: [3300, anchor], keys: {3300: ["{b}1"]}}
  A1: {replica-of: A}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
servers: {persist-keys: false, node-timeout-ms: 2000}
operator:
  steps:
    - {step: w, to: B, send: CLUSTER NODES, until: owner 3300 A1, retries: unlimited}
    - {step: 1, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A1}
    - {step: 2, to: A1, send: CLUSTER SETSLOT 3300 MIGRATING B}
    - {step: 3, migrate-keys: 3300, from: A1, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 3300 STABLE}
    - {step: 5, to: A1, send: CLUSTER SETSLOT 3300 STABLE}
faults: [{crash: A, restart: never, before-step: w}]
max-delays: 1
