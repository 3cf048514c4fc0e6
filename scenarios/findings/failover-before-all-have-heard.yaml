# Slot 7 is migrated from A to B in the documented order, and then A's replica A1 is promoted. C
# knows of neither change when A announces that it replicates A1. C reassigns all of A's slots in
# its view, including slot 7, to A1 with A1's new config epoch, and notifies B that its claim is
# stale. B releases the slot and deletes its keys, although A1 never claimed it.
# The last dialect is a proposal; see docs/handover.md.
title: The source fails over before the migration has propagated
description: After a migration, delay failover until all nodes report the new owner.
dialect: [redis-8, valkey-9, handover]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
  A1: {replica-of: A}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: failover, to: A1, send: CLUSTER FAILOVER TAKEOVER}

max-delays: 2

check:
  always: [slot-has-owner]

expect:
  slot-has-owner: violated
  handover: {slot-has-owner: holds}
