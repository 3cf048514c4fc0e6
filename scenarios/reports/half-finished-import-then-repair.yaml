# Reported as valkey-io/valkey#1532: a repair lost the only copy of a key, although no process had
# crashed. The operator aborted after step 4, so D owns the slot with a new config epoch and holds
# the key. S has not received D's claim, still considers itself the owner, and is migrating.
# redis-cli --cluster fix starts in this state.
title: Repair after a migration that was aborted after step 4
description: Checks whether redis-cli --cluster fix can lose the only copy of a migrated key.
dialect: [redis-7.0, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [3300, anchor]}    # anchor: a slot that never migrates
  D: {epoch: 3, slots: [anchor], keys: {3300: ["{b}1"]}}

views:
  D: {owners: {3300: D}}
  S: {migrating: {3300: D}, epochs: {D: 2}}

operator: {tool: fix 7.0, slot: 3300, fair: true}

check:
  always: [no-key-loss, slot-has-owner]
  eventually-always: [views-agree, no-open-slots]
  sometimes: [procedure-done]

expect:
  no-key-loss: holds
  slot-has-owner: holds
  views-agree: holds
  no-open-slots: holds
  procedure-done: reached
