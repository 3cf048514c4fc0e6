# A and Y exchange no heartbeats, so A learns from D that Y owns the slot. E received X's claim
# before X crashed, and reports to Y that X owns the slot. A single bystander cannot do both: a node
# that received X's claim rejects Y's, and no message from X is still in flight.
title: Only one of two bystanders receives a crashed node's claim
description: If bystanders relay updates, each crash can require one more bystander.
dialect: redis-7.0
cluster:
  A: {epoch: 5, slots: [7, anchor]}    # anchor: a slot that never migrates
  X: {epoch: 8, slots: [anchor]}
  Y: {epoch: 7, slots: [anchor]}
  D: {epoch: 2, slots: [anchor]}
  E: {epoch: 1, slots: [anchor]}
views:
  A: {epochs: {Y: 4}}
  Y: {epochs: {X: 6}}
operator:
  steps:
    - {step: 1, to: X, send: CLUSTER SETSLOT 7 NODE X}
    - {step: 2, to: Y, send: CLUSTER SETSLOT 7 NODE Y}
faults:
  - {crash: X, restart: never, between-steps: [1, 2]}
network: {streams: 1, suppress-heartbeats: [[A, X], [X, A], [A, Y], [Y, A]]}
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
expect: {slot-has-owner: violated}
