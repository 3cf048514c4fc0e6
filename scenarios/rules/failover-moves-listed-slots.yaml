# A proposed fix for findings/failover-before-all-have-heard.yaml.
# See docs/campaign.md.
title: A stale observer gives a migrated slot to the source's successor
description: The demoted master's header shows which slots the successor has.
dialect: [redis-8, redis-8+failover-moves-listed-slots]    # +rule: with that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
  A1: {replica-of: A}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: failover, to: A1, send: CLUSTER FAILOVER TAKEOVER}

max-delays: 2

check:
  always: [slot-has-owner]

expect:
  slot-has-owner: violated
  redis-8+failover-moves-listed-slots: {slot-has-owner: holds}
