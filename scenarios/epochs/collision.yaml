# See "Config epoch collision resolution algorithm" in the Redis Cluster specification.
title: Two masters resolve a config epoch collision
description: >-
  A and B start with the same config epoch, so neither claim would beat the other. When they hear of
  each other, the master with the smaller node ID takes a new epoch. No vote is needed.
dialect: redis-8

cluster:
  A: {epoch: 2, slots: [0-5460]}
  B: {epoch: 2, slots: [5461-10922]}
  C: {epoch: 1, slots: [10923-16383]}

check:
  sometimes: [unique-epochs]

expect: {unique-epochs: reached}
