title: A master gives away its last slot while it imports another

cluster:
  A: {slots: [0-3299, 3301-8191]}
  B: {slots: [8192-16383], keys: {15495: ["{a}1", "{a}2"]}}
  X: {slots: [3300]}

servers: {node-timeout-ms: 2000, allow-replica-migration: true}

script:
  - {migrate: 15495, to: X, last-step: 3}
  - {migrate: 3300, to: A}
