# One node forgets a live master. If FORGET is local, gossip adds the master again. If
# it is propagated, no node remains that could gossip about the master.
title: CLUSTER FORGET with and without propagation
description: The forget-gossiped rule applies one FORGET to the whole cluster.
dialect: [redis-7.0, redis-7.0+forget-gossiped]    # +rule: with that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: forget, to: B, send: CLUSTER FORGET A}

network: {heartbeats: ping-pong}

check:
  leads-to: [{procedure-done: views-agree}]

expect:
  procedure-done leads to views-agree: holds
  redis-7.0+forget-gossiped: {procedure-done leads to views-agree: violated}
