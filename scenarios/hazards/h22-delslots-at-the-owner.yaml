# DELSLOTS changes only the local view. All other nodes still map the slot to the former
# owner, because heartbeats do not propagate that a slot is unassigned.
title: DELSLOTS on the owner
description: Unassigning a slot on its owner does not unassign it on other nodes.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: delete-slot, to: A, send: CLUSTER DELSLOTS 7}

faults:
  - {crash: A, max: 1}

servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]
  leads-to: [{procedure-done: state-ok}]
  sometimes: [procedure-done]

expect:
  slot-has-owner: violated
  views-agree: violated
  procedure-done leads to state-ok: violated
  procedure-done: reached
