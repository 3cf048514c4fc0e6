title: A node of another cluster replies at the old address of a master

cluster:
  A: {slots: [0-8191], keys: {3300: [b]}}
  A1: {replica-of: A}
  B: {slots: [8192-16383]}
  Y: {joined: false, epoch: 20}

servers: {node-timeout-ms: 3000}

script:
  - {crash: Y}
  - {crash: A1}
  - {crash: A}
  - {restart: A, address: new}
  - {migrate: 3300, to: B, after: 3s}
  - {restart: Y, address: A}
  # A1 must hear from Y first, and then from B.
  - {pause: A, for: 1s, after: 100ms, background: true}
  - {pause: B, for: 500ms, background: true}
  - {restart: A1}
