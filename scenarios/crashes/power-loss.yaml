# A power loss discards writes that have not been fsynced. SETSLOT calls fsync only if it bumps the
# config epoch. Here step 4 does, so the new ownership is durable before B replies. If B loses its
# importing state before step 4, its epoch is still higher than A's.
title: Documented order with a power loss
description: The epoch bump forces an fsync, which makes step 4 durable.
dialect: redis-7.0

cluster: {masters: 3, keys: {}}    # A, B and C; A owns slot 7

operator: {migrate: 7, from: A, to: B}    # the documented steps 1 to 6

faults:
  - {crash: any, power-loss: true, restart: anytime}

servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  sometimes: [crashed]

expect: {slot-has-owner: holds, crashed: reached}
