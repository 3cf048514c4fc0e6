# B forgets a live master and blacklists it for one minute, so gossip cannot add it again. Here the
# entry never expires; h13-forget-unassigns.yaml covers expiry. A owns the slot, but B reports it as
# unassigned.
title: CLUSTER FORGET of a live master, before the blacklist entry expires
description: A forgotten node's slots stay unassigned locally while the node is blacklisted.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: forget, to: B, send: CLUSTER FORGET A}

network: {heartbeats: ping-pong}
servers: {blacklist-ttl-ms: unlimited}

check:
  always: [slot-has-owner]
  leads-to: [{procedure-done: views-agree}, {procedure-done: state-ok}]

expect:
  slot-has-owner: holds
  procedure-done leads to views-agree: violated
  procedure-done leads to state-ok: violated
