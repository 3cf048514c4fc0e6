# A and B start with an undetected epoch collision. A detects it and bumps its config epoch. B is
# unaware of this and picks the same epoch in step 4. A resolves the second collision with another
# bump and reclaims the slot from B, just before step 5 makes A release it. The slot is left without
# an owner.
# Without collision resolution, no bump races with step 4, so the migration is safe. However, if the
# operator never reaches step 4, the epochs stay equal indefinitely.
title: Source and destination have equal config epochs
description: The documented order is safe only if the initial config epochs are distinct.
dialect: [redis-7.0, redis-7.0-epoch-collision-resolved]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}       # the destination
  C: {epoch: 2, slots: [anchor]}       # a bystander

operator: {migrate: 7, from: A, to: B}    # the documented steps 1 to 6

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree, unique-epochs]
  sometimes: [epoch-collision]

expect:
  slot-has-owner: violated
  one-owner: violated
  views-agree: violated
  unique-epochs: holds
  epoch-collision: reached
  redis-7.0-epoch-collision-resolved:
    slot-has-owner: holds
    one-owner: holds
    views-agree: holds
    unique-epochs: violated
