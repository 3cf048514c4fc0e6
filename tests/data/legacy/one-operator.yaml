# ../format/one-operator.yaml in legacy spelling. Do not convert: it tests the alias table.
title: One operator
teaches: Covers step, server and client options.
cluster:
  A: {slots: [7, home], keys: {7: 1}}
  B: {slots: [home]}
  C: {slots: [home]}
views:
  A: {unknown: [C]}
servers: {allow reads when down: on, slow targets: 1}
operator:
  may stop: on
  fair: on
  on no answer: retry
  retries: any number
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A, on no answer: stop, retries: 2}
    - {step: 2, to: B, send: CLUSTER INFO, until: "contains cluster_state:ok", if: 1 succeeded}
    - {step: 3, move keys: 7, from: A, to: B, replace: on}
    - {step: 4, move keys: 7, from: A, to: B, batch: 5, duplicates: keep-source}
    - {step: 5, to: A, send: CLUSTER NODES, expect: [master A], ignore-errors: [LOADING]}
    - {step: 6, to: A, send: DBSIZE, each-database: true, expect: is 0, ignore-errors: BUSY}
clients:
  shared connection: on
  redirects at most: 3
  moved at most: 4
  sessions:
    c:
      policy: {like: careful, asking: on, asking together: on, map on ask: on, map on moved: on,
               refresh on moved: on, sticky: on, follows unknown: on, resends: on, attempts: 2}
      map: {7: A}
      asks: [A, B]
      reads from: C
      program: [GET k, [GET k, GET k], {transaction: [SET k 1]}, {batch: [GET k, GET m]}]
check: {always: [owned]}
expect: {owned: holds}
