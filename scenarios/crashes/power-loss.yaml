# A power loss discards writes that have not been fsynced. SETSLOT calls fsync only if it bumps the
# config epoch. Step 4 usually does, so the new ownership is durable before B replies. But it does
# not if B already has the greatest epoch, as after an earlier import.
title: Documented order with a power loss
description: Step 4 is durable only if it bumps the epoch, which forces an fsync.
dialect: redis-7.0

cluster: {masters: 3, keys: {}}    # A, B and C; A owns slot 7

operator: {migrate: 7, from: A, to: B}    # the documented steps 1 to 6

faults:
  - {crash: any, power-loss: true, restart: anytime}

servers: {persist-keys: true, failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  sometimes: [crashed]

expect: {slot-has-owner: permanent, crashed: reached}
