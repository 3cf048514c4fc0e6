title: A new master gets a slot as soon as it knows its owner
cluster:
  A: {slots: [0-16383], keys: {7: 1}}
  X: {joined: false}
operator:
  fair: true
  steps:
    - {step: meet, to: X, send: CLUSTER MEET A}
    - {step: wait, to: X, send: CLUSTER NODES, until: owner 7 A, retries: unlimited}
    - {step: wait2, to: A, send: CLUSTER NODES, until: master X, retries: unlimited}
    - {step: 1, to: X, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING X}
    - {step: 3, migrate-keys: 7, from: A, to: X, ignore-errors: "ERR Target instance replied with error: CLUSTERDOWN"}
    - {step: 4, to: X, send: CLUSTER SETSLOT 7 NODE X}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE X}
check: {always: [no-key-loss]}
