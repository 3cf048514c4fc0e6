# Reported as redis/redis#6239.
title: DELSLOTS is local
description: After the owner unassigns a slot, other nodes still map the slot to it.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: delete-slot, to: A, send: CLUSTER DELSLOTS 7}

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]

expect: {slot-has-owner: violated, views-agree: violated}
