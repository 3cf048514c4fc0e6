# See "Config epoch collision resolution algorithm" in the Redis Cluster specification.
title: Two masters resolve a config epoch collision
description: >-
  If two masters claim a slot, the one with the greater config epoch wins, so no two may have the
  same. The one with the smaller ID ends a tie by taking a greater epoch, without a vote.
dialect: redis-8

cluster:
  A: {epoch: 2, slots: [0-5460]}
  B: {epoch: 2, slots: [5461-10922]}
  C: {epoch: 1, slots: [10923-16383]}

servers: {failure-detection: true}

check:
  sometimes: [unique-epochs]

expect: {unique-epochs: reached}
