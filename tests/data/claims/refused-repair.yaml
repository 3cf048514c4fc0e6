title: An ADDSLOTS that changes nothing
cluster: {masters: 3}
timed-runs: {traffic: 0}
servers: {require-full-coverage: false}
operator:
  retries: unlimited
  steps:
    - {step: 0, to: B, send: CLUSTER NODES, until: failing A}
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 3, to: C, send: CLUSTER ADDSLOTS 12000, on-error: continue}
faults: [{crash: A, restart: never, before-step: 0}]
