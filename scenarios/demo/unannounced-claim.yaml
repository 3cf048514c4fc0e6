# The documented order narrows the window of wrong-order.yaml, but does not close it. B replies to
# step 4 and crashes before its announcement reaches B1. The operator then runs step 5, and B1 is
# promoted without slot 7.
title: The documented order, and B fails right after step 4
description: A claim that the replica has not seen is lost with its master.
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

max-delays: 1

check:
  always: [slot-has-owner]

expect: {slot-has-owner: violated}
