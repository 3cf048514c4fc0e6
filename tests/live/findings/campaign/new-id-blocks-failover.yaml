title: A master returns at once, without its files

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  A1: {replica-of: A}

servers: {node-timeout-ms: 2000}

script:
  - {terminate: A, for: 200ms, delete: all}
