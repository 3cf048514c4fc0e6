# handover is a proposal that no server implements; see docs/handover.md.
title: The fix of redis-trib completes a migration after keys have moved
description: Unlike redis-cli, it does not take a master that has keys for an owner.
dialect: handover

cluster:    # anchor: a slot that never migrates
  S: {epoch: 2, slots: [12182, anchor], keys: {12182: ["{foo}1"]}}
  D: {epoch: 1, slots: [anchor], keys: {12182: ["{foo}2", "{foo}3"]}}

views:
  S: {migrating: {12182: D}}
  D: {importing: {12182: S}}

operator: {tool: fix 3.0, slot: 12182, fair: true}

max-delays: 1

check:
  always: [no-key-loss]
  eventually-always: [no-open-slots, no-orphaned-keys]

expect: {no-key-loss: holds, no-open-slots: holds, no-orphaned-keys: holds}
