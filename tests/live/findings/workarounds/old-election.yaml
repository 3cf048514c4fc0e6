# The guarded procedure without the poll of its last step. B1 collects its votes while failover is
# disabled, and still flags B as failed when failover is enabled again.
title: A replica finishes an old election when failover is enabled again

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  B1: {replica-of: B}

servers: {node-timeout-ms: 5000}
skip-checks: [topology-replies-agree]

script:
  - {crash: B, after: 1s}
  - {log: B1, assert: contains Start of election delayed, within: 20s}
  - {pause: C}
  - {log: B1, assert: contains Starting a failover election, within: 2s}
  - {to: B1, send: CONFIG SET cluster-replica-no-failover yes}
  - {resume: C}
  - {restart: B}
  - {to: B1, send: CLUSTER NODES, assert: replica B1, after: 3s}
  - {migrate: 3300, to: B, last-step: 5}
  - {to: [A, B, C, B1], send: CLUSTER NODES, assert: owner 3300 B, within: 2s}
  - {to: B, send: "SET {b}:barrier 1"}
  - {to: B, send: WAIT 1 0}
  # poll
  - {delay: B1, by: 500ms, for: 2s, background: true}
  - {to: B1, send: CONFIG SET cluster-replica-no-failover no}
  - {to: B1, send: SET c new, after: 200ms, on-error: continue, background: true}
  - {sleep: 5s}
