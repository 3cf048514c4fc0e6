# B has the smaller node ID, so it bumps its config epoch when it receives a heartbeat from C. The
# migration is safe because A's epoch is lower than both.
title: Destination and bystander have equal config epochs
description: An epoch collision that does not involve the source is safe.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 2, slots: [anchor]}       # a bystander

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree, unique-epochs]
  sometimes: [epoch-collision]

expect: {slot-has-owner: holds, views-agree: holds, unique-epochs: holds, epoch-collision: reached}
