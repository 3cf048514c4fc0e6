# Check this file with 'slotlab check FILE'. All keys: docs/reference/scenario-format.md
title: "Slots 0-99 move from A to B, in the order 1,2,3,5,4,6"
# The server version to model; 'slotlab list' shows the others.
dialect: [redis-8]

# The nodes, with their slots and the keys in each slot.
# Short form: cluster: {masters: 3, replicas: 1}
cluster:
  A: {slots: [0-3276], keys: {0-99: 3}}
  B: {slots: [3277-6553]}
  C: {slots: [6554-9829]}
  D: {slots: [9830-13106]}
  E: {slots: [13107-16383]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}
  D1: {replica-of: D}
  E1: {replica-of: E}

# The commands, in order. Node names stand for node IDs.
# Each step needs a label of its own, such as 3b.
# Short form of the documented steps: operator: {migrate: 0-99, from: A, to: B}
operator:
  slots: 0-99
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 0 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 0 MIGRATING B}
    - {step: 3, migrate-keys: 0, from: A, to: B, batch: 2}
    - {step: 5, to: A, send: CLUSTER SETSLOT 0 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 0 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 0 NODE B}
    - {step: "6 (D)", to: D, send: CLUSTER SETSLOT 0 NODE B}
    - {step: "6 (E)", to: E, send: CLUSTER SETSLOT 0 NODE B}

# What may go wrong, once each: crash, failover, pause, partition, out-of-memory, abort or
# drop-reply.
# For example: - {crash: B, between-steps: [4, 5], restart: never}
faults:
  - {crash: [B], restart: never, after-step: 5, before-step: 4}

# How often in a run a link, timer or node may be held back.
max-delays: 0

# Without 'check', only permanent damage to slots, keys or replies is a failure.
# To judge a property as written: check: {always: [slot-has-owner]}
