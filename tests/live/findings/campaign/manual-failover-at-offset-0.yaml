title: A manual failover before the first sync with a master that has executed no write

cluster:
  A: {slots: [0-5460], keys: {3300: ["{b}1", "{b}2"]}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  X: {epoch: 0}

# The servers' default delay of the full sync.
servers: {node-timeout-ms: 2000, options: {repl-diskless-sync-delay: 5}}

script:
  - {to: X, send: CLUSTER REPLICATE A}
  - {to: [A, B, C], send: CLUSTER NODES, assert: replica X, within: 3s}
  - {to: X, send: CLUSTER FAILOVER}
