# The documented order does not protect a failover. B stalls before step 4, and B1 is elected with
# config epoch 4. B resumes, executes step 4 and takes epoch 4 too. It has the smaller node ID, so
# it wins the collision and takes all its slots back. The writes that B1 acknowledged are lost.
title: The documented order, and the destination stalls
description: Step 4 takes a config epoch without consensus, which can undo a failover.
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
  - {pause: B}

max-delays: 1

check:
  always: [one-owner]

expect: {one-owner: violated}
