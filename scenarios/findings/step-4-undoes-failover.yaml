# B stalls with step 4 in its socket, and B1 is elected with config epoch 4. B resumes, executes
# step 4 and takes epoch 4 too. It has the smaller node ID, so it wins the collision and takes all
# its slots back. The writes that B1 acknowledged are lost.
# The last dialect is a proposal; see docs/handover.md.
title: SETSLOT NODE undoes a failover of the destination
description: A config epoch taken without consensus can overturn an election.
dialect: [redis-8, handover]

cluster:
  A: {slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  B1: {replica-of: B}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {pause: B}

max-delays: 1

check:
  always: [one-owner]

expect:
  one-owner: violated
  handover: {one-owner: holds}
