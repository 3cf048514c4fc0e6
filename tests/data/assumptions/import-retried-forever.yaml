# A does not know that it owns the slot, so it rejects each attempt of B to import it. Each attempt
# extends B's replication stream.
title: An atomic import that is retried forever
dialect: [redis-8]
cluster:
  A: {epoch: 2, slots: [anchor]}
  B: {epoch: 1, slots: [anchor]}
  B1: {replica-of: B}
views:
  A: {owners: {7: none}}
  B: {owners: {7: A}}
  B1: {owners: {7: A}}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER MIGRATION IMPORT 7 7}
check:
  always: [one-owner]
