# The source's replica is promoted while the slot is open. With the rule, the destination continues
# to import from the new master, so no open slot refers to a replica.
title: The source fails over while the slot is open
description: After a failover, migrating and importing states must refer to the new master.
dialect: [valkey-8.0, valkey-8.0-open-slots-follow-failover]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  A1: {replica-of: A}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: failover, to: A1, send: CLUSTER FAILOVER TAKEOVER}

check:
  leads-to: [{procedure-done: migration-peers-are-masters}]

expect:
  procedure-done leads to migration-peers-are-masters: holds
  valkey-8.0-open-slots-follow-failover:
    procedure-done leads to migration-peers-are-masters: violated
