# The source's replica is promoted by FAILOVER TAKEOVER before it learns that the destination owns
# the slot. It claims all of its master's slots in its view, and picks the same config epoch as the
# destination. The slot has two owners until the node with the smaller ID wins the epoch collision.
# In redis-7.0 both can also release the slot; see h08-stale-not-claiming-bit.yaml.
title: A stale replica reclaims the migrated slot
description: A forced failover of the source can undo a completed migration.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 2, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}       # the destination
  A1: {replica-of: A}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: failover, to: A1, send: CLUSTER FAILOVER TAKEOVER}

max-delays: 2

check:
  always: [slot-has-owner, one-owner]
  sometimes: [conflicting-claims]

expect:
  slot-has-owner: holds
  one-owner: violated
  conflicting-claims: reached
  redis-7.0: {slot-has-owner: violated}
