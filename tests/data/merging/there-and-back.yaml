title: Two moves in turn while an uninvolved master fails
cluster:
  A: {epoch: 1, slots: [0-5460]}
  B: {epoch: 2, slots: [5461-10922]}
  C: {epoch: 3, slots: [10923-16383]}
  C1: {replica-of: C}
  A1: {replica-of: A}
  B1: {replica-of: B}
operator:
  steps:
    - {step: x1, to: A, send: CLUSTER SETSLOT 6004 IMPORTING B}
    - {step: x2, to: B, send: CLUSTER SETSLOT 6004 MIGRATING A}
    - {step: x3, migrate-keys: 6004, from: B, to: A}
    - {step: x4, to: A, send: CLUSTER SETSLOT 6004 NODE A}
    - {step: seen, to: B, send: CLUSTER NODES, until: owner 6004 A, retries: unlimited}
    - {step: x5, to: B, send: CLUSTER SETSLOT 6004 NODE A}
    - {step: y1, to: B, send: CLUSTER SETSLOT 0 IMPORTING A}
    - {step: y2, to: A, send: CLUSTER SETSLOT 0 MIGRATING B}
    - {step: y3, migrate-keys: 0, from: A, to: B}
    - {step: y4, to: B, send: CLUSTER SETSLOT 0 NODE B}
    - {step: y5, to: A, send: CLUSTER SETSLOT 0 NODE B}
servers: {require-full-coverage: false}
faults: [{crash: C, restart: never, between-steps: [x3, x4]}]
