title: A node of another cluster gets the address of a node that has crashed
description: valkey-io/valkey#4286. Redis sends no automatic MEET.

cluster:
  A: {slots: [0-8191], keys: {3300: [b]}}
  B: {slots: [8192-16383]}
  B1: {replica-of: B}
  X: {joined: false, epoch: 9}

servers: {node-timeout-ms: 2000}

script:
  - {to: X, send: CLUSTER ADDSLOTSRANGE 0 16383}
  - {crash: B1, after: 3s}
  # The address of a deleted pod stops responding.
  - {partition: B1, after: 10ms}
  - {crash: X, after: 5s}
  - {restart: X, address: B1}
  - {to: A, send: GET b, assert: is v0, after: 10s}
