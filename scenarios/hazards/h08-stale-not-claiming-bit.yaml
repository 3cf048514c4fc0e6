# A failover after a migration in Redis 7.0. The replica has recorded that its master stopped
# claiming the slot (owner_not_claiming_slot), but has not received the destination's claim. The bit
# survives its promotion, so it releases the slot on the destination's next heartbeat.
# Meanwhile its own broadcast makes the destination release the slot, which stays unowned
# permanently.
# Redis 7.2 loses the slot only because nodes have two connections. An old heartbeat of B arrives
# after its claim and sets the bit, so the replica accepts an old claim of A, and reports it to B.
# Redis 7.2.5 confirms this.
title: Two nodes release the slot to each other
description: A stale not-claiming bit turns two conflicting claims into an unowned slot.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  A1: {replica-of: A}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: failover, to: A1, send: CLUSTER FAILOVER TAKEOVER}

check:
  always: [slot-has-owner]
  leads-to: [{procedure-done: views-agree}]

expect:
  slot-has-owner: holds
  procedure-done leads to views-agree: holds
  redis-7.0: {slot-has-owner: violated, procedure-done leads to views-agree: violated}
  redis-7.2: {slot-has-owner: violated, procedure-done leads to views-agree: violated}
