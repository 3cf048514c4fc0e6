# Three of the five masters have not learned of the migration, and they form a quorum. Pruning two
# bystanders would change which masters decide the election.
title: An election decided by three stale masters out of five
description: Bystander reduction must preserve quorums if elections are possible.
dialect: redis-7.0
cluster:
  A: {epoch: 4, slots: [anchor]}    # anchor: a slot that never migrates
  B: {epoch: 5, slots: [7, anchor], keys: {7: 1}}
  C: {epoch: 3, slots: [anchor]}
  D: {epoch: 2, slots: [anchor]}
  E: {epoch: 1, slots: [anchor]}
  A1: {replica-of: A}
views:
  A1: {owners: {7: A}}
  C: {owners: {7: A}}
  D: {owners: {7: A}}
  E: {owners: {7: A}}
operator:
  fair: true
  steps:
    - {step: failover, to: A1, send: CLUSTER FAILOVER FORCE}
max-delays: 1
check:
  always: [no-key-loss]
expect: {no-key-loss: violated}
