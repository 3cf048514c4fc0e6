title: Two nodes MIGRATE to each other
teaches: Both block until MIGRATE times out, which real servers always do.
cluster:
  A: {slots: [12182, home], keys: {12182: [foo]}}
  B: {slots: [5061, home], keys: {5061: [bar]}}
views:
  A: {migrating: {12182: B}, importing: {5061: B}}
  B: {migrating: {5061: A}, importing: {12182: A}}
operators:
  first:
    fair: on
    steps: [{step: 1, move keys: 12182, from: A, to: B}]
  second:
    fair: on
    steps: [{step: 2, move keys: 5061, from: B, to: A}]
check: {eventually always: [procedure-ends]}
expect: {procedure-ends: holds}
