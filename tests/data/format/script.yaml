title: Every kind of script step

cluster:
  A: {slots: [0-5460], keys: {3300: [b]}}
  A1: {replica-of: A}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}

servers: {node-timeout-ms: 5000}

skip-checks: [failures-detected]

script:
  - {workload: [string, list, set, hash, zset, stream, expiry], tags: [b, c], for: 20ms,
     background: true}
  - {after: 5ms, migrate: 3300, to: B, atomic: false, last-step: 6}
  - {to: [A, A1, C], send: CLUSTER NODES, assert: owner 3300 B, within: 10s}
  - {to: A, send: GET b, assert: "is MOVED 3300 <B.host>:<B.port>"}
  - {to: B, send: CLUSTER MYID, assert: is <B.id>}
  - {to: A, send: CLUSTER FAILOVER, on-error: continue}
  - {workload: hash, tags: a}
  - {cli: check A}
  - {crash: A1, power-loss: true}
  - {to: A1, send: PING, assert: failed}
  - {edit: A1, replace: lastVoteEpoch 0, with: lastVoteEpoch 1}
  - {restart: A1, binary: next, address: new, delete: data}
  - {log: A1, assert: contains Ready to accept, within: 1s, since: 9}
  - {log: [B, C], assert: lacks ASSERTION FAILED}
  - {terminate: A1, for: 10ms}
  - {pause: C}
  - {sleep: 10ms}
  - {resume: C}
  - {partition: [A, B], symmetric: false}
  - {heal: [A, B], symmetric: false}
  - {partition: A1}
  - {to: B, send: CLUSTER NODES, assert: failing A1, within: 15s}
  - {heal: A1}
  - {delay: [A, B], by: 5ms, for: 100ms}
  - {delay: C, by: 5ms}
  - {reset: [A, B]}
  - {reset: C}
