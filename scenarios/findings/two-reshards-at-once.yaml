# One reshard migrates a slot to D while another migrates a slot from D to O. Both use the
# documented order, as redis-cli does. D completes its import and bumps its config epoch. O is
# unaware of this, considers its own epoch the highest, and completes its import without a bump. D's
# next heartbeat reclaims the slot, and O deletes the keys. Step 5 then makes D release the slot
# too.
# Safe alternatives: same-source.yaml, same-destination.yaml, one-reshard-after-the-other.yaml.
title: Two concurrent reshards, into and out of the same node
description: Concurrent migrations are unsafe if a node is both a source and a destination.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [8, anchor]}    # anchor: a slot that never migrates
  D: {epoch: 2, slots: [12182, anchor], keys: {12182: [foo]}}
  O: {epoch: 3, slots: [anchor]}

operators:
  one:
    fair: true
    steps:
      - {step: first 1, to: D, send: CLUSTER SETSLOT 8 IMPORTING S}
      - {step: first 2, to: S, send: CLUSTER SETSLOT 8 MIGRATING D}
      - {step: first 4, to: D, send: CLUSTER SETSLOT 8 NODE D}
      - {step: first 5, to: S, send: CLUSTER SETSLOT 8 NODE D}
  two:
    fair: true
    steps:
      - {step: second 1, to: O, send: CLUSTER SETSLOT 12182 IMPORTING D}
      - {step: second 2, to: D, send: CLUSTER SETSLOT 12182 MIGRATING O}
      - {step: second 3, migrate-keys: 12182, from: D, to: O}
      - {step: second 4, to: O, send: CLUSTER SETSLOT 12182 NODE O}
      - {step: second 5, to: D, send: CLUSTER SETSLOT 12182 NODE O}

check:
  always: [no-key-loss, slot-has-owner]
  sometimes: [procedure-done]

expect:
  no-key-loss: violated
  slot-has-owner: violated
  procedure-done: reached
