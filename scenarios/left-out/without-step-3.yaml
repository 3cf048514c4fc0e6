# The keys stay on A. A rejects step 5 while it holds keys and considers itself the owner. Once it
# receives B's claim, it deletes the keys and accepts step 5. The slot always has an owner.
title: Step 3 omitted
description: SETSLOT refuses to release a non-empty slot, but a claim from the bus deletes its keys.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor], keys: {7: 1}}  # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}                     # the destination
  C: {epoch: 3, slots: [anchor]}                     # a bystander

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]
  sometimes: [command-refused, procedure-done]

expect:
  slot-has-owner: holds
  views-agree: holds
  command-refused: reached
  procedure-done: reached
