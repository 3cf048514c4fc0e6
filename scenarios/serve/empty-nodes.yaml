# Six servers that have just started: no slots, and no node knows another. Use it with `slotlab
# serve` or `slotlab test` for programs that create a cluster, such as `redis-cli --cluster create`.
title: Six empty nodes for creating a cluster
description: Provides servers that do not form a cluster yet.
dialect: redis-8

cluster:
  A: {joined: false}
  B: {joined: false}
  C: {joined: false}
  D: {joined: false}
  E: {joined: false}
  F: {joined: false}

servers: {persist-keys: true, node-timeout-ms: 2000}

check:
  always: [one-owner]

expect:
  one-owner: holds
