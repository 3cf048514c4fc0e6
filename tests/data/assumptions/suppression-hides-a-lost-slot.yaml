title: Failover of the source with all heartbeats enabled
description: A verdict must state the restrictions that it depends on.
dialect: redis-7.0

cluster:
  A: {epoch: 2, slots: [7, anchor]}
  B: {epoch: 1, slots: [anchor]}
  A1: {replica-of: A}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: force, to: A1, send: CLUSTER FAILOVER TAKEOVER}

check:
  always: [slot-has-owner]

expect: {slot-has-owner: violated}
