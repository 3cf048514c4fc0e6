# A's replica is promoted while B is importing slot 7 from A. Three rules decide what B learns:
# - importing-slot-pinned makes B ignore claims to the slot, including that of A1. Without the rule,
#   B learns the new owner.
# - failover-moves-slots reassigns A's slots to A1 when A announces that it replicates A1. Without
#   the rule, B maps the slot to A indefinitely.
# - open-slots-follow-failover makes B import from A1, so that no open slot refers to a replica.
title: The source fails over while the slot is importing
description: The destination must learn the new owner, and import from it.
dialect: [redis-7.0, redis-7.0-importing-slot-pinned,    # -rule: without that rule
          redis-8, redis-8-failover-moves-slots,
          valkey-8.0, valkey-8.0-open-slots-follow-failover]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  A1: {replica-of: A}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: failover, to: A1, send: CLUSTER FAILOVER TAKEOVER}

network: {streams: 1}  # keeps the search exhaustive

check:
  leads-to: [{procedure-done: views-agree}, {procedure-done: migration-peers-are-masters}]

expect:
  procedure-done leads to views-agree: holds
  procedure-done leads to migration-peers-are-masters: violated
  redis-7.0: {procedure-done leads to views-agree: violated}
  redis-8-failover-moves-slots: {procedure-done leads to views-agree: violated}
  valkey-8.0: {procedure-done leads to migration-peers-are-masters: holds}
