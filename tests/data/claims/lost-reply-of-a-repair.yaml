title: The reply to ADDSLOTS is lost
cluster:
  A: {epoch: 1, slots: [0-5460]}
  B: {epoch: 3, slots: [5461-10922]}
  C: {epoch: 2, slots: [10923-16383]}
timed-runs: {traffic: 0}
servers: {require-full-coverage: false}
operator:
  retries: unlimited
  on-no-reply: stop
  steps:
    - {step: 0, to: B, send: CLUSTER NODES, until: failing A}
    - {step: 1, to: B, send: CLUSTER DELSLOTSRANGE 0 2000}
    - {step: 2, to: B, send: CLUSTER ADDSLOTSRANGE 0 2000}
    - {step: 3, to: B, send: CLUSTER DELSLOTSRANGE 2001 5460}
    - {step: 4, to: B, send: CLUSTER ADDSLOTSRANGE 2001 5460}
faults: [{crash: A, restart: never, before-step: 0}, {drop-reply: operator, between-steps: [1, 2]}]
