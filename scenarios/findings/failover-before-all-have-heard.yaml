# Slot 7 has moved from A to B, by the manual's steps, and A's replica A1 takes over from A. C has
# heard of neither when A tells it that it follows A1 now. C concludes that all slots that it knows
# of A are A1's, slot 7 as well, with A1's new config epoch; so it tells B that B's claim is out of
# date. B gives the slot up and deletes its keys. A1 never claimed it.
title: A failover at the source before all have heard of the move
teaches: Why to wait between a move and a failover until all nodes name the new owner.
dialect: [redis-8, valkey-9]

cluster:
  A: {epoch: 1, slots: [7, home]}
  B: {epoch: 2, slots: [home]}
  C: {epoch: 3, slots: [home]}
  A1: {replica of: A}

operator:
  fair: on
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: over, to: A1, send: CLUSTER FAILOVER TAKEOVER}

# A sends heartbeats to C, because before Redis 8.6 a master does not broadcast its demotion.
network: {silent: [B, C, A1, [A, B], [A, A1]]}

check:
  always: [owned]

expect: {owned: violated}
