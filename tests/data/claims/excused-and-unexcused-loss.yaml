# With --restart A, the key is lost in a documented way if A crashes while it holds the key, and by
# the procedure if A crashes just before step b3. Both runs reach the same state.
title: A slot moves there and back
servers: {persist-keys: false}
cluster:
  A: {slots: [0-5460], keys: {7: 1}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: w1, to: A, send: CLUSTER NODES, until: owner 7 B, retries: unlimited}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: b1, to: A, send: CLUSTER SETSLOT 7 IMPORTING B}
    - {step: b2, to: B, send: CLUSTER SETSLOT 7 MIGRATING A}
    - {step: b3, migrate-keys: 7, from: B, to: A, ignore-errors: IOERR}
    - {step: b4, to: A, send: CLUSTER SETSLOT 7 NODE A}
    - {step: w2, to: B, send: CLUSTER NODES, until: owner 7 A, retries: unlimited}
    - {step: b5, to: B, send: CLUSTER SETSLOT 7 NODE A}
