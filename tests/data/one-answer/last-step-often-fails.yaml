# After valkey-io/valkey#899.
title: The last slot leaves a master whose replica may migrate
cluster:
  A: {slots: [1-8000]}
  B: {slots: [8001-12000]}
  C: {slots: [12001-16383]}
  D: {slots: [0], options: {cluster-allow-replica-migration: "no"}}
  D1: {replica-of: D, options: {cluster-allow-replica-migration: "yes"}}
script:
  - {after: 2s, to: A, send: CLUSTER SETSLOT 0 IMPORTING D}
  - {to: D, send: CLUSTER SETSLOT 0 MIGRATING A}
  - {to: A, send: CLUSTER SETSLOT 0 NODE A}
  - {to: D, send: CLUSTER SETSLOT 0 NODE A}
