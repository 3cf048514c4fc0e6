# redis-cli --cluster rebalance populates a new master. A owns all four slots. With
# use-empty-masters, the target is two slots per master, so A's two lowest slots are migrated.
title: Rebalance onto an empty master
description: A rebalance migrates slots sequentially, and a failure leaves it incomplete.
dialect: [redis-7.0, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [1-4]}
  B: {epoch: 2}

operator: {tool: rebalance 7.0, use-empty-masters: true, fair: true}

faults:
  - {crash: B, max: 1}

servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree, procedure-terminates]
  sometimes: [procedure-done, owner-changed, operator-aborted]

expect:
  slot-has-owner: holds
  one-owner: holds
  views-agree: holds
  procedure-terminates: holds
  procedure-done: reached
  owner-changed: reached
  operator-aborted: reached
