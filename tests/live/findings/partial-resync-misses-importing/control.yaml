title: "Control: the replica stays online"

cluster:
  A: {slots: [0-5460], keys: {3300: ["{b}1", "{b}2", "{b}3"]}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  B1: {replica-of: B}

servers: {persist-keys: false}
skip-checks: [topology-replies-agree]

# Redis 8 keeps the keys but does not list them, so the last step counts them instead.
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}

script:
  - {to: B, send: SET c 1}
  - {to: B1, send: SAVE, after: 1s}
  - {migrate: 3300, to: B, last-step: 2, after: 1s}
  - {to: A, send: 'MIGRATE B "" 0 5000 KEYS {b}1 {b}2'}
  - {to: B1, send: INFO replication, assert: "contains link_status:up", within: 20s}
  - {to: B1, send: CLUSTER FAILOVER, after: 3s}
  - {to: B, send: CLUSTER NODES, assert: replica B, within: 5s}
  - {to: B1, send: INFO keyspace, assert: contains keys=3}
