# Claims with equal config epochs cannot be ordered, so the cluster detects such
# collisions and resolves them automatically.
title: Two masters with the same config epoch
description: The node with the smaller ID resolves an epoch collision by bumping its epoch.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}

operator:
  steps:
    - {step: read-info, to: A, send: CLUSTER INFO}

check:
  always: [slot-has-owner]
  eventually-always: [unique-epochs]
  sometimes: [epoch-collision]

expect: {slot-has-owner: holds, unique-epochs: holds, epoch-collision: reached}
