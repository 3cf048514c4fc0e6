# As in ../reports/destination-dies-and-no-election-succeeds.yaml, D fails after importing slot 7
# and before its replica learns of it. A voter denies its vote because D1 claims D's slots with the
# old epoch. If the voter also sends an UPDATE, D1 learns of the slot and can win the next election.
title: A denied vote triggers an UPDATE
description: A master that denies its vote sends an UPDATE so that the next election can succeed.
dialect: [valkey-9, valkey-9-denied-vote-updates]    # -rule: without that rule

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
  - {crash: D, max: 1, restart: never}


max-delays: 1


check:
  eventually-always: [failover-possible]
  sometimes: [failover-impossible]

expect:
  failover-possible: holds
  failover-impossible: reached
  valkey-9-denied-vote-updates: {failover-possible: violated}
