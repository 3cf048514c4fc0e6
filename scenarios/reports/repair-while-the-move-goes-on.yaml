# Reported as valkey-io/valkey#1532: the only copy of a key was lost, although no process had
# crashed. redis-cli --cluster fix queries the nodes one at a time, so a concurrent migration makes
# its snapshot inconsistent. It sees the slot and the key on S, then the key on D, and reassigns the
# slot to S with a new epoch. D receives that claim and deletes the only copy. The slot can also
# lose its owner.
# half-finished-import-then-repair.yaml loses nothing, but has only one key. With keys on both
# nodes, the tool can delete keys even on an idle cluster (docs/findings.md).
title: Repair during an active migration
description: Do not run redis-cli --cluster fix while a migration is in progress.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  D: {epoch: 2, slots: [anchor]}

operators:
  mover:
    steps:
      - {step: 1, to: D, send: CLUSTER SETSLOT 3300 IMPORTING S}
      - {step: 2, to: S, send: CLUSTER SETSLOT 3300 MIGRATING D}
      - {step: 3, to: S, send: 'MIGRATE D "" 0 60000 KEYS {b}1'}
      - {step: 4, to: D, send: CLUSTER SETSLOT 3300 NODE D}
  fixer: {tool: fix 7.0, slot: 3300}

check:
  always: [no-key-loss, slot-has-owner]
  sometimes: [procedure-done]

expect:
  no-key-loss: violated
  slot-has-owner: violated
  procedure-done: reached
