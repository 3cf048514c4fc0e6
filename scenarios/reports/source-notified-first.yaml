# Reported as redis/redis#7116 and fixed in redis-cli by #10381. The source executes SETSLOT NODE
# first. Before the destination does, the tool aborts or the destination fails.
title: A tool sends SETSLOT NODE to the source first
description: The order of the last two commands determines whether a tool crash can lose the slot.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination

operator:
  may-abort: true
  steps:
    - {step: import, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: migrate, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: source, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: destination, to: B, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {crash: B, max: 1, restart: never}

servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]

expect: {slot-has-owner: violated, views-agree: violated}
