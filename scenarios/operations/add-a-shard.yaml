# A new master replies CLUSTERDOWN for about five seconds after it has joined. Without the step
# `ready`, the reshard usually stops at its first MIGRATE, and leaves that slot open.
#
# To give D a full share, use {tool: rebalance 7.0, use-empty-masters: true, wait-for: join}.
title: Add a shard
description: A new master joins the cluster, and gets 100 slots once it is ready.
dialect: redis-8

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}
  D: {joined: false}

operators:
  join:
    retries: unlimited
    steps:
      - {step: meet, to: D, send: CLUSTER MEET A}
      - {step: known-to-A, to: A, send: CLUSTER NODES, until: master D}
      - {step: known-to-B, to: B, send: CLUSTER NODES, until: master D}
      - {step: known-to-C, to: C, send: CLUSTER NODES, until: master D}
      # For a replica, add `D1: {joined: false}` and these steps. The search then needs --delays 0.
      # - {step: meet-replica, to: D1, send: CLUSTER MEET D}
      # - {step: known-to-D1, to: D1, send: CLUSTER NODES, until: master D}
      # - {step: replicate, to: D1, send: CLUSTER REPLICATE D}
      # - {step: synced, to: D1, send: INFO replication, until: "contains master_link_status:up"}
      - {step: ready, to: D, send: CLUSTER INFO, until: "contains cluster_state:ok"}
  reshard: {tool: reshard 7.0, from: A, to: D, slots: 100, wait-for: join}
