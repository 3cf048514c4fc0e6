# A reshard was interrupted after migrating two of three keys. redis-cli --cluster fix assigns the
# slot to D, which has more keys, and bumps D's epoch before it moves the last key. If S receives
# D's claim before the tool's next command, it deletes that key. The tool exits with status 0.
# All versions of the tool send the same commands. Redis 8.6 and Valkey 8.1 and later broadcast
# the bump at once, so the loss is common; older servers need a periodic heartbeat at that moment.
# Safe alternative: finished-by-hand.yaml.
title: redis-cli --cluster fix deletes keys on an idle cluster
description: Finish a migration by hand if the destination has more of the keys than the source.
dialect: [redis-8, valkey-9, redis-7.0]

cluster:    # anchor: a slot that never migrates
  S: {epoch: 2, slots: [12182, anchor], keys: {12182: ["{foo}1"]}}
  D: {epoch: 1, slots: [anchor], keys: {12182: ["{foo}2", "{foo}3"]}}

views:
  S: {migrating: {12182: D}}
  D: {importing: {12182: S}}

operator: {tool: fix 7.0, slot: 12182, fair: true}

check:
  always: [no-key-loss]
  sometimes: [procedure-done]

expect:
  no-key-loss: violated
  procedure-done: reached
