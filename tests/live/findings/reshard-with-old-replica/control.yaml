title: "Control: the replica is upgraded first"

cluster:
  A: {slots: [0-5460], keys: {0: 3}}
  B: {slots: [5461-10922], binary: old}
  C: {slots: [10923-16383]}
  B1: {replica-of: B, binary: old}

servers: {persist-keys: false}
skip-checks: [topology-replies-agree]

script:
  # The usual rolling upgrade: upgrade the replica, then promote it.
  - {to: B, send: SET c 1}
  - {crash: B1}
  - {restart: B1, binary: default}
  - {to: B1, send: INFO replication, assert: "contains link_status:up", within: 20s}
  - {to: B1, send: CLUSTER FAILOVER, after: 3s}
  - {to: B, send: INFO replication, assert: "contains link_status:up", within: 20s}
  - {crash: B}
  - {restart: B, binary: default}
  - {sleep: 15s}
  - cli: reshard A --cluster-from <A.id> --cluster-to <B1.id> --cluster-slots 1
  - {to: B, send: CLUSTER FAILOVER, after: 3s}
  - {to: B1, send: CLUSTER NODES, assert: replica B1, within: 20s}
  - {to: B, send: CLUSTER COUNTKEYSINSLOT 0, assert: is 3}
  # The data also survives an automatic failover.
  - {crash: B, after: 60s}
  - {to: B1, send: CLUSTER NODES, assert: master B1, within: 60s}
  - {to: B1, send: CLUSTER COUNTKEYSINSLOT 0, assert: is 3}
