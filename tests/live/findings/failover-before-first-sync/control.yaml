title: "Control: the failover waits for the sync"

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  A1: {epoch: 0}

# The servers' defaults: no append-only file, and a delay before the full sync.
servers: {persist-keys: false, options: {repl-diskless-sync-delay: 5}}

script:
  - {to: A, send: "MSET {b}1 v {b}2 v"}
  - {to: A1, send: CLUSTER REPLICATE A}
  - {to: [A, B, C], send: CLUSTER NODES, assert: replica A1, within: 20s}
  - {to: A1, send: INFO replication, assert: "contains link_status:up", within: 30s}
  - {to: A1, send: CLUSTER FAILOVER}
  - {to: A, send: INFO replication, assert: "contains link_status:up", within: 30s}
  - {to: A, send: DBSIZE, assert: is 2}
