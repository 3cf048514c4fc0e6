# The destination may crash and restart once, at any time, and an administrator may promote its
# replica at any time. One of two masters is not a majority, so this cluster needs FAILOVER
# TAKEOVER. See scenarios/failover for elections.
title: The destination crashes and its replica is promoted
description: Checks the documented order against a restart and failover of the destination.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  B1: {replica-of: B}

operators:
  tool:
    fair: true
    on-no-reply: stop
    steps:
      - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
      - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
      - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
      - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
  admin:
    steps:
      - {step: failover, to: B1, send: CLUSTER FAILOVER TAKEOVER}

faults:
  - {crash: B, max: 1}

max-delays: 1

check:
  always: [slot-has-owner, one-owner]
  sometimes: [procedure-done, crashed, demoted]

expect:
  slot-has-owner: holds
  one-owner: holds
  procedure-done: reached
  crashed: reached
  demoted: reached
  # B can reply to step 4 before it saves, and take the slot again after its restart (finding 8).
  valkey-8.0: {slot-has-owner: violated}
