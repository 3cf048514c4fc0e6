# The cluster and the crash of wrong-order.yaml, with the documented order. If messages arrive
# promptly (0 delays), B1 learns of step 4 before B can crash, and inherits slot 7. This is not a
# proof: unannounced-claim.yaml needs only one delay. slot-has-owner is checked as a liveness
# property, since no slot of B has an owner between the crash and the promotion.
title: The documented order, and the destination fails
description: Without delays, the slot has an owner again after the failover.
dialect: redis-7.0

cluster:
  A: {slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {slots: [anchor]}       # the destination
  C: {slots: [anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

servers: {failure-detection: true}

operator: {migrate: 7, from: A, to: B, fair: true}    # the documented steps 1 to 6

faults:
  - {crash: B, restart: never}

max-delays: 0

check:
  eventually-always: [slot-has-owner, views-agree]
  sometimes: [promoted, procedure-done]

expect: {slot-has-owner: holds, views-agree: holds, promoted: reached, procedure-done: reached}
