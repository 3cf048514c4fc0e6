# The source receives SETSLOT NODE for its last slot before the destination's claim. With the rule,
# it immediately becomes a replica of the destination. Without it, the source remains a master
# without slots.
title: A master releases its last slot
description: With last-slot-demotes-source, a master that releases its last slot becomes a replica.
dialect: [redis-7.0, redis-7.0-last-slot-demotes-source]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7]}         # the source, with no other slots
  B: {epoch: 2, slots: [anchor]}    # the destination; anchor: a slot that never migrates
  C: {epoch: 3, slots: [anchor]}    # a bystander

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}

# With two streams and without the rule, an old claim of A can take the slot from B permanently.
network: {streams: 1}

check:
  leads-to: [{procedure-done: views-agree}]
  sometimes: [demoted]

expect:
  procedure-done leads to views-agree: holds
  demoted: reached
  redis-7.0-last-slot-demotes-source: {demoted: unreachable}
