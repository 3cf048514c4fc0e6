# A migration was interrupted after one of three keys. redis-cli --cluster fix counts two owners: S
# claims the slot, and D holds one of its keys. It assigns the slot to S, which has more keys. It
# clears S's migrating state first, so the key on D is temporarily unreachable.
title: redis-cli --cluster fix rolls back a migration
description: The tool resumes a migration only if the destination holds no keys of the slot.
dialect: [redis-7.0, valkey-8.0]

cluster:    # anchor: a slot that never migrates
  S: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1", "{b}2"]}}
  D: {epoch: 2, slots: [anchor], keys: {3300: ["{b}3"]}}

views:
  S: {migrating: {3300: D}}
  D: {importing: {3300: S}}

operator: {tool: fix 7.0, slot: 3300, fair: true}

check:
  always: [no-lost-writes, no-key-loss]
  eventually-always: [no-open-slots, slot-has-owner]
  sometimes: [procedure-done, owner-changed]

expect:
  no-lost-writes: violated
  no-key-loss: holds
  no-open-slots: holds
  slot-has-owner: holds
  procedure-done: reached
  owner-changed: unreachable
