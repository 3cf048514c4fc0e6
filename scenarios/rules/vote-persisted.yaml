# Two replicas of one master request votes in the same epoch. The voter crashes after sending its
# vote and before persisting it, then votes for the other replica, so the epoch has two winners.
# FAILOVER FORCE lets their running master be the voter, so one vote is a majority.
title: A voter loses its vote in a crash
description: A vote must be persisted before it is sent.
dialect: [redis-7.0, redis-7.0-vote-persisted]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  A1: {replica-of: A}
  A2: {replica-of: A}

operator:
  fair: true
  steps:
    - {step: failover-A1, to: A1, send: CLUSTER FAILOVER FORCE}
    - {step: failover-A2, to: A2, send: CLUSTER FAILOVER FORCE}

faults:
  - {crash: A, max: 1}

max-delays: 1

check:
  always: [one-owner]
  sometimes: [conflicting-claims]

expect:
  one-owner: holds
  conflicting-claims: reached
  redis-7.0-vote-persisted: {one-owner: violated}
