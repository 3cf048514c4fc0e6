title: "Control: the destination is upgraded first"

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922], binary: old}
  C: {slots: [10923-16383]}
  B1: {replica-of: B}

script:
  - {crash: B}
  - {restart: B, binary: default}
  - {to: A, send: "SET {b}string v"}
  - {to: A, send: "HSET {b}hash f v"}
  - {to: A, send: "RPUSH {b}list v"}
  - {to: A, send: "SADD {b}set v"}
  - {to: A, send: "ZADD {b}zset 1 v"}
  - {to: A, send: "XADD {b}stream * f v"}
  - {migrate: 3300, to: B, atomic: true, after: 10s}
  - {to: [A, B], send: CLUSTER NODES, assert: owner 3300 B, within: 20s}
  - {to: B, send: CLUSTER COUNTKEYSINSLOT 3300, assert: is 6}
  # The data also survives an automatic failover.
  - {crash: B, after: 60s}
  - {to: B1, send: CLUSTER NODES, assert: master B1, within: 60s}
  - {to: B1, send: CLUSTER COUNTKEYSINSLOT 3300, assert: is 6}
