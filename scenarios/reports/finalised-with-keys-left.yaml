# Reported as redis/redis#2969. D receives SETSLOT NODE while S still holds keys of the slot. When S
# receives D's claim, it releases the slot and silently deletes those keys.
title: The migration is finalised with keys left on the source
description: SETSLOT NODE on the destination loses the keys that are still on the source.
dialect: [redis-7.0, redis-3.0, redis-7.2, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  D: {epoch: 2, slots: [anchor]}

operator:
  steps:
    - {step: 1, to: D, send: CLUSTER SETSLOT 3300 IMPORTING S}
    - {step: 2, to: S, send: CLUSTER SETSLOT 3300 MIGRATING D}
    - {step: 4, to: D, send: CLUSTER SETSLOT 3300 NODE D}

check:
  always: [no-lost-writes]
  sometimes: [owner-changed]

expect:
  no-lost-writes: violated
  owner-changed: reached
