# Reported as redis/redis#12344. Slot 7 has migrated from S to D, and slot 8 migrates from D to S. O
# learns that S stopped claiming slot 7 before it receives D's claim. D does not know yet that S
# owns slot 8 and still claims it, so O replies with an UPDATE that lists slots 7 and 8 for S at a
# higher epoch. D assigns slot 7 to S, which does not claim it, and deletes the keys. Since Redis
# 7.0, a node records that an owner stopped claiming a slot and omits that slot from the UPDATE.
# That suffices only with `streams: 1`. On the second connection, an old heartbeat of S that still
# claims slot 7 can reach O later and erase the record. Redis 7.0.15 and 8.8.0 and Valkey 9.1.0
# confirm this.
title: A stale UPDATE reverts a completed migration
description: In every release, a partially updated view can make the owner release its slot.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

# With the IDs in the other order, every release loses slot 8 in another way (finding 6).
cluster:    # anchor: a slot that never migrates
  S: {epoch: 1, slots: [7, anchor], id: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa}
  D: {epoch: 2, slots: [8, anchor], id: bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb}
  O: {epoch: 3, slots: [anchor]}    # receives delayed heartbeats

operator:
  fair: true
  steps:
    - {step: 7-1, to: D, send: CLUSTER SETSLOT 7 IMPORTING S}
    - {step: 7-2, to: S, send: CLUSTER SETSLOT 7 MIGRATING D}
    - {step: 7-4, to: D, send: CLUSTER SETSLOT 7 NODE D}
    - {step: 7-5, to: S, send: CLUSTER SETSLOT 7 NODE D}
    - {step: 8-1, to: S, send: CLUSTER SETSLOT 8 IMPORTING D}
    - {step: 8-2, to: D, send: CLUSTER SETSLOT 8 MIGRATING S}
    - {step: 8-4, to: S, send: CLUSTER SETSLOT 8 NODE S}
    - {step: 8-5, to: D, send: CLUSTER SETSLOT 8 NODE S}

check:
  always: [slot-has-owner]
  sometimes: [procedure-done]

expect:
  slot-has-owner: violated
  procedure-done: reached
