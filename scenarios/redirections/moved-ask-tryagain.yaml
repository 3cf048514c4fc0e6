# See "Redirection and resharding" in the Redis Cluster specification.
title: MOVED, ASK and TRYAGAIN while slot 12182 moves from A to B
description: >-
  MOVED names the owner of the slot. ASK sends one command to the destination, which serves it only
  after ASKING. TRYAGAIN refuses a command whose keys are on both nodes.
dialect: redis-8

cluster:
  A: {slots: [10923-16383], keys: {12182: [foo, "{foo}2"]}}
  B: {slots: [0-10922]}

operator:
  on-error: continue
  fair: true
  steps:
    - {step: wrong node, to: B, send: GET foo}
    - {step: 1, to: B, send: CLUSTER SETSLOT 12182 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 12182 MIGRATING B}
    - {step: 3, to: A, send: MIGRATE B "" 0 60000 KEYS foo}
    - {step: key moved, to: A, send: GET foo}
    - {step: no ASKING, to: B, send: GET foo}
    - {step: ASKING, to: B, send: ASKING}
    - {step: follow ASK, to: B, send: GET foo}
    - {step: split keys, to: A, send: "MGET foo {foo}2"}
    - {step: 3 again, migrate-keys: 12182, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 12182 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 12182 NODE B}
    - {step: old owner, to: A, send: GET foo}

check:
  sometimes: [procedure-done]

expect: {procedure-done: reached}
