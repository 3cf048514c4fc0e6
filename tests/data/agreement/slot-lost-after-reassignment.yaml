title: The slot of a crashed master is reassigned, and then lost
dialect: redis-8.8
cluster:
  A: {slots: [7]}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  D: {slots: [anchor]}
servers: {node-timeout-ms: 2000}
operator:
  steps:
    - {step: 0, to: B, send: CLUSTER NODES, until: failing A, retries: unlimited}
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 3, to: C, send: CLUSTER NODES, until: owner 7 B, retries: unlimited}
    - {step: 4, to: D, send: CLUSTER NODES, until: owner 7 B, retries: unlimited}
    - {step: 5, to: B, send: CLUSTER SETSLOT 7 NODE C}
faults: [{crash: A, restart: never}]
max-delays: 0
