# After valkey-io/valkey#2279.
title: An old master returns after two failovers
cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  A1: {replica-of: A}
  N: {joined: false}
servers: {node-timeout-ms: 2000, allow-replica-migration: false}
script:
  - {crash: A}
  - {to: B, send: CLUSTER NODES, assert: owner 0 A1, within: 20s}
  - {to: N, send: CLUSTER MEET B}
  - {to: N, send: CLUSTER NODES, assert: master A1, within: 20s}
  - {to: N, send: CLUSTER REPLICATE A1}
  - {to: N, send: INFO replication, assert: "contains master_link_status:up", within: 20s}
  - {after: 3s, crash: A1}
  - {to: B, send: CLUSTER NODES, assert: owner 0 N, within: 30s}
  - {restart: A}
  - {restart: A1}
