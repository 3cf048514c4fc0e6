# Hazard H8. The destination owns the slot, and then the source's replica, which has not heard of
# it, is made master by force. It takes all that it believes its master owned, with an epoch that it
# chose as the destination chose its own: two owners, and neither claim beats the other until one of
# them, whichever has the smaller id, moves on and wins. The old source's heartbeats are
# suppressed, and `owned` depends on that: without `silent`, redis-7.0 violates it after 8 events.
title: A replica that has not heard takes the slot back
teaches: Why a forced failover of the source can undo a finished migration.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 2, slots: [7, home]}    # the source
  B: {epoch: 1, slots: [home]}       # the destination
  A1: {replica of: A}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: force, to: A1, send: CLUSTER FAILOVER TAKEOVER}

network: {silent: [A]}

check:
  always: [owned, one-owner]
  sometimes: [two-claim]

expect:
  owned: holds
  one-owner: violated
  two-claim: reached
