title: An empty node imports a slot from Redis 7.0 (redis/redis#12604)
description: Run with --server old=PATH, the path of Redis 7.0.12.

cluster:
  A: {slots: [0-8191], binary: old}
  B: {slots: [8192-16383], binary: old}
  X: {epoch: 0}

views:
  A: {unknown: [X]}
  B: {unknown: [X]}
  X: {unknown: [A, B]}

servers: {node-timeout-ms: 6000}

# Redis 7.2.2 no longer crashes, but its CLUSTER SHARDS still omits the older nodes.
skip-checks: [topology-replies-agree]

script:
  - {to: X, send: CLUSTER MEET A}
  - {to: [A, B, X], send: CLUSTER INFO, assert: "contains known_nodes:3", within: 20s}
  - {after: 2s, migrate: 3300, to: X}
