title: One operator
description: Covers step, server and client options.
cluster:
  A: {slots: [7, anchor], keys: {7: 1}}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
views:
  A: {unknown: [C]}
servers: {allow-reads-when-down: true, max-migrate-timeouts: 1}
operator:
  may-abort: true
  fair: true
  on-no-reply: retry
  retries: unlimited
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A, on-no-reply: stop, retries: 2}
    - {step: 2, to: B, send: CLUSTER INFO, until: "contains cluster_state:ok", if: 1 succeeded}
    - {step: 3, migrate-keys: 7, from: A, to: B, replace: true}
    - {step: 4, migrate-keys: 7, from: A, to: B, batch: 5}
    - {step: 5, to: A, send: CLUSTER NODES, expect: [master A], ignore-errors: [LOADING]}
    - {step: 6, to: A, send: DBSIZE, expect: is 0, ignore-errors: BUSY}
clients:
  shared-connection: true
  max-redirects: 3
  max-moved: 4
  sessions:
    c:
      policy: {extends: careful, asking: true, pipeline-asking: true, map-on-ask: true, map-on-moved: true,
               refresh-on-moved: true, sticky: true, follows-unknown: true, resends: true, attempts: 2}
      map: {7: A}
      seed-nodes: [A, B]
      reads-from: C
      program: [GET k, [GET k, GET k], {transaction: [SET k 1]}, {batch: [GET k, GET m]}]
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
