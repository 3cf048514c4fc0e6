# A cluster as Kubernetes operators set it up: one address and host name per node, a common port,
# and a password. Use it with `slotlab serve` or `slotlab test`.
title: Three masters with host names and a password
description: Provides a cluster whose nodes differ by address instead of by port.
dialect: redis-8

cluster:
  A: {slots: [anchor], ip: 127.0.0.2, hostname: redis-0.test}
  B: {slots: [anchor], ip: 127.0.0.3, hostname: redis-1.test}
  C: {slots: [anchor], ip: 127.0.0.4, hostname: redis-2.test}

servers: {persist-keys: true, node-timeout-ms: 2000, password: secret}

check:
  always: [one-owner]

expect:
  one-owner: holds
