title: Two nodes MIGRATE to each other
description: Both nodes block until MIGRATE times out, as it always does on real servers.
dialect: redis-7.0
cluster:
  A: {slots: [12182, anchor], keys: {12182: [foo]}}
  B: {slots: [5061, anchor], keys: {5061: [bar]}}
views:
  A: {migrating: {12182: B}, importing: {5061: B}}
  B: {migrating: {5061: A}, importing: {12182: A}}
operators:
  first:
    fair: true
    steps: [{step: 1, migrate-keys: 12182, from: A, to: B}]
  second:
    fair: true
    steps: [{step: 2, migrate-keys: 5061, from: B, to: A}]
check: {eventually-always: [procedure-terminates]}
expect: {procedure-terminates: holds}
