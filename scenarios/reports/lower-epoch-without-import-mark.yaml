# Reported as redis/redis#3776. An earlier migration was aborted with SETSLOT STABLE on both nodes,
# so SETSLOT NODE does not bump the destination's config epoch. Its claim loses, and the bystander
# maps the slot to the source indefinitely. Versions that track owners that stopped claiming a slot
# (owner_not_claiming_slot) are not affected. Heartbeats from the source to the destination are
# suppressed here; lower-epoch-and-an-old-heartbeat.yaml allows them and has a different outcome.
title: Reassignment without IMPORTING to a destination with a lower epoch
description: Without an epoch bump, convergence depends on the not-claiming bit.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 2, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 1, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  fair: true
  steps:
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}

network: {suppress-heartbeats: [[A, B]]}

check:
  leads-to: [{procedure-done: views-agree}]
  sometimes: [procedure-done]

expect:
  procedure-done: reached
  procedure-done leads to views-agree: holds
  redis-3.0: {procedure-done leads to views-agree: violated}
