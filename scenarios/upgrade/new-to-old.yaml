# B rejects the payload: "DUMP payload version or checksum are wrong". Nothing is lost, but the slot
# stays open, and the migration cannot be completed until B is upgraded.
title: A reshard from an upgraded master to an old one
description: MIGRATE fails if the destination has a lower RDB version.
dialect: [redis-8.8, valkey-9]

cluster:    # anchor: a slot that never migrates
  A: {slots: [7, anchor], keys: {7: 1}}
  B: {slots: [anchor], dialect: redis-7.2.11}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}

check:
  always: [no-key-loss]
  sometimes: [command-refused, procedure-done]

expect: {no-key-loss: holds, command-refused: reached, procedure-done: unreachable}
