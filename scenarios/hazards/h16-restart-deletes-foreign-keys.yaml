# B holds the only copy of a key in A's slot, and its importing state was cleared by
# SETSLOT STABLE or a power loss. When B restarts, versions up to Redis 7.2 set the slot to
# importing. Valkey 8 deletes the key.
title: A restart reopens a slot or deletes its keys
description: In Valkey 8, partially migrated keys survive a restart only in an importing slot.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0, redis-7.0-foreign-keys-mark-importing]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor], keys: {7: 1}}

operator:
  steps:
    - {step: read-info, to: B, send: CLUSTER INFO}

faults:
  - {crash: B, max: 1}

servers: {persist-keys: true, failure-detection: false}  # keeps the search exhaustive

check:
  always: [no-key-loss, slot-has-owner, no-open-slots]
  sometimes: [crashed]

expect:
  no-key-loss: holds
  slot-has-owner: holds
  no-open-slots: violated
  crashed: reached
  valkey-8.0: {no-key-loss: violated, no-open-slots: holds}
  redis-7.0-foreign-keys-mark-importing: {no-key-loss: violated, no-open-slots: holds}
