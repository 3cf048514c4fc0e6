# Lesson 9. A migration was aborted before any key was moved. A still owns the slot and is
# migrating, and B is importing. SETSLOT STABLE on both nodes closes the slot. In every
# interleaving, A remains the owner in all views.
title: SETSLOT STABLE after an aborted migration
description: SETSLOT STABLE undoes steps 1 and 2 and nothing else.
dialect: [redis-7.0, redis-3.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

views:
  A: {migrating: {7: B}}
  B: {importing: {7: A}}

operator:
  fair: true
  steps:
    - {step: undo at B, to: B, send: CLUSTER SETSLOT 7 STABLE}
    - {step: undo at A, to: A, send: CLUSTER SETSLOT 7 STABLE}

faults:
  - {crash: any, max: 1, restart: anytime}

servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree, no-open-slots]
  sometimes: [owner-changed]

expect:
  slot-has-owner: holds
  views-agree: holds
  no-open-slots: holds
  owner-changed: unreachable
