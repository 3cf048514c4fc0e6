title: Failover of a source that has the highest config epoch
description: A verdict can depend on the order of the initial config epochs.
dialect: redis-7.2

cluster:
  A: {epoch: 3, slots: [7, anchor]}
  B: {epoch: 2, slots: [anchor]}
  A1: {replica-of: A}

operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: over, to: A1, send: CLUSTER FAILOVER TAKEOVER}

network: {suppress-heartbeats: [A1]}

check:
  always: [one-owner]

expect: {one-owner: violated}
