title: The only master detects that its replica is down (redis/redis#12824)

cluster:
  A: {slots: [0-16383]}
  A1: {replica-of: A}

servers: {node-timeout-ms: 3000}

script:
  - {to: A, send: SET b 1}
  - {crash: A1}
  - {sleep: 12s}
