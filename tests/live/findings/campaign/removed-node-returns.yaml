title: A removed replica restarts from its append-only file, and joins again

cluster:
  A: {slots: [0-8191], keys: {3300: [b]}}
  B: {slots: [8192-16383]}
  A1: {replica-of: A}

servers: {node-timeout-ms: 2000}

script:
  - {cli: del-node A <A1.id>, after: 2s}
  - {crash: A1, for: 100ms}
  - {to: A, send: SET b new}
  - {to: A1, send: CLUSTER MEET A, after: 65s}
