# redis-cli --cluster rebalance selects the slots for both new masters in advance and migrates them
# sequentially.
title: One rebalance populates two new masters
description: A single rebalance for all new masters loses no slots or keys.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [1-3], keys: {1: 1, 2: 1}}
  B: {epoch: 2}
  C: {epoch: 3}

operator: {tool: rebalance 7.0, use-empty-masters: true, fair: true}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [no-key-loss, slot-has-owner]
  eventually-always: [views-agree, procedure-terminates]
  sometimes: [procedure-done]

expect:
  no-key-loss: holds
  slot-has-owner: holds
  views-agree: holds
  procedure-terminates: holds
  procedure-done: reached
