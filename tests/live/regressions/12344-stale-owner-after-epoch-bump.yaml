title: A node that missed a migration keeps the old owner (redis/redis#12344)
description: C learns A's greater config epoch before B's claim, which it then rejects.

cluster:
  A: {slots: [0-5460], keys: {3300: [b]}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}

script:
  - {crash: C}
  - {migrate: 3300, to: B}
  - {to: A, send: CLUSTER NODES, assert: epoch 4 B, within: 20s}
  - {to: A, send: CLUSTER BUMPEPOCH}
  - {pause: B}
  - {restart: C}
  - {to: C, send: CLUSTER NODES, assert: epoch 5 A, within: 20s}
  - {resume: B}
