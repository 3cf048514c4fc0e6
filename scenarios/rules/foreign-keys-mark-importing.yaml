# After an aborted migration, B holds a key in A's slot and restarts. Versions up to Redis 7.2 set
# the slot to importing. Valkey 8 deletes the key.
title: A node restarts with a key in another node's slot
description: A restart can set a slot to importing without an operator command.
dialect: [redis-7.0, redis-7.0-foreign-keys-mark-importing]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor], keys: {7: 1}}

operator:
  steps:
    - {step: read-info, to: B, send: CLUSTER INFO}

faults:
  - {crash: B, max: 1}

servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, no-open-slots]
  sometimes: [crashed]

expect:
  slot-has-owner: holds
  no-open-slots: violated
  crashed: reached
  redis-7.0-foreign-keys-mark-importing: {no-open-slots: holds}
