# A releases slot 7 and imports slot 8 with a new config epoch. B still claims slot 8, so C sends it
# an UPDATE about A. If the UPDATE includes slot 7, B returns that slot to A just after taking it.
# B's claim loses because B takes slot 7 without IMPORTING, and therefore without an epoch bump.
title: An UPDATE lists a slot that its owner has released
description: An UPDATE must omit the slots that the owner has stopped claiming.
dialect: [redis-7.2, redis-7.2-update-masks-not-claiming]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [8, anchor]}
  C: {epoch: 3, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 7 leaves A, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 8 is imported, to: A, send: CLUSTER SETSLOT 8 IMPORTING B}
    - {step: 8 arrives at A, to: A, send: CLUSTER SETSLOT 8 NODE A}
    - {step: 7 arrives at B, to: B, send: CLUSTER SETSLOT 7 NODE B}

# With two streams, the slot is lost despite the rule, because an old heartbeat of A can make C
# forget the release. Redis 8.8.0 confirms this.
network: {streams: 1}

check:
  leads-to: [{procedure-done: views-agree}]

expect:
  procedure-done leads to views-agree: holds
  redis-7.2-update-masks-not-claiming: {procedure-done leads to views-agree: violated}
