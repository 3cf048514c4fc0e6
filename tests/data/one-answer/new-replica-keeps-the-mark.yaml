# After valkey-io/valkey#4735.
title: A new replica of the destination syncs during a migration
dialect: valkey-9
cluster:
  A: {slots: [7, anchor], keys: {7: 1}}
  B: {slots: [anchor]}
  N: {}
operators:
  grow: {steps: [{step: r, to: N, send: CLUSTER REPLICATE B}]}
  move:
    steps:
      - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
      - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
      - {step: 3, migrate-keys: 7, from: A, to: B}
      - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
      - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
