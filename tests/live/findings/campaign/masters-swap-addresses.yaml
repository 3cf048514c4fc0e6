title: Two masters return at each other's address

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}

servers: {node-timeout-ms: 2000}

script:
  - {crash: A}
  - {crash: B}
  - {restart: A, address: B}
  - {restart: B, address: A}
