# D1 is either elected without the slot, as in destination-dies-before-its-replica-learns.yaml, or
# denied votes, as in destination-dies-and-no-election-succeeds.yaml. D1 sends no periodic
# heartbeats and therefore triggers no UPDATE, so the outcome depends on which nodes received D's
# single broadcast.
title: One crash with two possible outcomes
description: The outcome depends on which of the crashed node's messages were delivered.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  S: {epoch: 2, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  D: {epoch: 1, slots: [anchor]}       # the destination
  O: {epoch: 3, slots: [anchor]}       # a bystander, and the second voter
  D1: {replica-of: D}

operator:
  fair: true
  steps:
    - {step: 1, to: D, send: CLUSTER SETSLOT 7 IMPORTING S}
    - {step: 2, to: S, send: CLUSTER SETSLOT 7 MIGRATING D}
    - {step: 4, to: D, send: CLUSTER SETSLOT 7 NODE D}
    - {step: 5, to: S, send: CLUSTER SETSLOT 7 NODE D}

faults:
  - {crash: D, max: 1, after-step: 5, restart: never}

network: {streams: 1, suppress-heartbeats: [D, D1, [S, D], [S, D1], [O, D], [O, D1]]}

check:
  eventually-always: [failover-possible]
  sometimes: [promoted, promoted-and-unowned]

expect:
  failover-possible: violated
  promoted: reached
  promoted-and-unowned: reached
  valkey-8.0: {promoted-and-unowned: unreachable}
