# A migration was aborted with SETSLOT STABLE on both nodes after two of three keys had moved. No
# slot is open, so the tool acts only if it searches for multiple owners. It then assigns the slot
# to B, which has more keys, and tries to migrate the last key from A. A no longer owns the slot and
# replies MOVED, as observed on Redis 7.0.15 (redis/redis#8353), or it has already received B's
# claim and deleted the key.
title: redis-cli --cluster fix with multiple owners
description: With --cluster-search-multiple-owners, the old owner's keys are orphaned or lost.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor], keys: {7: 1}}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor], keys: {7: 2}}
  C: {epoch: 3, slots: [anchor]}

operator: {tool: fix 7.0, slot: 7, search-multiple-owners: true, fair: true}

check:
  always: [no-key-loss]
  eventually-always: [no-orphaned-keys]
  sometimes: [command-refused, procedure-done]

expect:
  no-key-loss: violated
  no-orphaned-keys: violated
  command-refused: reached
  procedure-done: reached
