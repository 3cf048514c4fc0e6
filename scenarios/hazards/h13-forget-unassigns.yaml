# Forgetting a live master also unassigns its slots. Up to Redis 7.0, only the node that
# received the command is affected, until gossip adds the master again. Since 7.2, all nodes forget
# the master within seconds and ignore its claims.
title: CLUSTER FORGET of a live master
description: The server version determines whether FORGET affects one node or all nodes.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0, redis-7.0+forget-gossiped]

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
  always: [slot-has-owner]
  leads-to: [{procedure-done: views-agree}, {procedure-done: state-ok}]

expect:
  slot-has-owner: holds
  procedure-done leads to views-agree: holds
  procedure-done leads to state-ok: holds
  redis-7.2:
    procedure-done leads to views-agree: violated
    procedure-done leads to state-ok: violated
  redis-7.0+forget-gossiped:
    procedure-done leads to views-agree: violated
    procedure-done leads to state-ok: violated
  valkey-8.0:
    procedure-done leads to views-agree: violated
    procedure-done leads to state-ok: violated
