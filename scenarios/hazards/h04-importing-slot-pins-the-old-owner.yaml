# The source's replica is promoted during a migration. The destination ignores claims to
# a slot that it is importing, so it still maps the slot to the old master. When that node rejoins
# as a replica, the slot becomes unassigned, and the destination enters cluster state fail and
# rejects all keys. Valkey 8 does not ignore these claims.
title: An importing node misses the source's failover
description: Ignoring gossip about an importing slot leaves the destination with a stale owner.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  A1: {replica-of: A}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: failover, to: A1, send: CLUSTER FAILOVER TAKEOVER}

faults:
  - {crash: A, max: 1}

max-delays: 2

check:
  always: [slot-has-owner]
  leads-to: [{procedure-done: views-agree}, {procedure-done: state-ok}]
  sometimes: [demoted]

expect:
  slot-has-owner: holds
  procedure-done leads to views-agree: violated
  procedure-done leads to state-ok: violated
  valkey-8.0: {procedure-done leads to views-agree: holds, procedure-done leads to state-ok: holds}
  demoted: reached
