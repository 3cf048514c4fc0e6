title: CLUSTER RESET SOFT on the replica of an empty master
description: valkey-io/valkey#2989. D1 has its own config epoch 5, as after --cluster create.

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  D: {epoch: 4}
  D1: {replica-of: D}

servers: {node-timeout-ms: 1000, options: {cluster-migration-barrier: 999}}

script:
  - {to: D1, send: CLUSTER RESET SOFT}
  - {to: D, send: CLUSTER NODES, assert: master D, after: 10s}
