# A reshard was interrupted after migrating one of three keys. redis-cli --cluster fix assigns the
# slot to S, which has more keys, and clears S's migrating state before moving the third key back.
# In the meantime, S reports that the key does not exist.
# Safe alternative: finished-by-hand.yaml.
title: redis-cli --cluster fix rolls back a migration under traffic
description: Do not roll back a partially migrated slot while clients are using it.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:    # anchor: a slot that never migrates
  S: {epoch: 1, slots: [12182, anchor], keys: {12182: ["{foo}1", "{foo}2"]}}
  D: {epoch: 2, slots: [anchor], keys: {12182: ["{foo}3"]}}

views:
  S: {migrating: {12182: D}}
  D: {importing: {12182: S}}

operator: {tool: fix 7.0, slot: 12182, fair: true}

clients:
  sessions:
    one: {program: ["GET {foo}3"], map: {12182: S}}

check:
  always: [linearizable]
  sometimes: [procedure-done]

expect:
  linearizable: violated
  procedure-done: reached
