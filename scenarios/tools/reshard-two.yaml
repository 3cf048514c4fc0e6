# redis-cli --cluster reshard takes two slots from two sources, lowest slots first. The larger
# source's share is rounded up and the other's is rounded down, so both slots come from A. The tool
# may abort at any point.
title: Reshard of two slots that may be interrupted
description: A reshard that is interrupted between two slots migrates only the first.
dialect: [redis-7.0, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [1-3]}
  B: {epoch: 2, slots: [4]}
  C: {epoch: 3, slots: [5]}

operator: {tool: reshard 7.0, slots: 2, from: [B, A], to: C, may-abort: true, fair: true}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree, no-open-slots]
  sometimes: [procedure-done, operator-aborted]

expect:
  slot-has-owner: holds
  one-owner: holds
  views-agree: holds
  no-open-slots: violated
  procedure-done: reached
  operator-aborted: reached
