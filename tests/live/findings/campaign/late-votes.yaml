title: Late votes for an expired election win the next one

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  A1: {replica-of: A}

servers: {node-timeout-ms: 1000}

script:
  - {pause: A}
  - {log: A1, assert: contains Start of election delayed, within: 20s}
  - {pause: B}
  - {pause: C}
  - {log: A1, assert: contains Starting a failover election, within: 20s}
  - {log: A1, assert: contains Start of election delayed, within: 20s, since: 5}
  - {resume: B}
  - {resume: C}
  - {to: A1, send: CLUSTER NODES, assert: master A1, within: 50s}
