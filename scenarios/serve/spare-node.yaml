# A cluster of three masters, and a server that has not joined it. Use it with `slotlab serve` or
# `slotlab test` for programs that add a node, such as `redis-cli --cluster add-node`.
title: Three masters and a spare node
description: Provides a cluster to scale out.
dialect: redis-8

cluster:
  A: {slots: [anchor]}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  D: {joined: false}

servers: {persist-keys: true, node-timeout-ms: 2000}

check:
  always: [one-owner]

expect:
  one-owner: holds
