# B is paused before step 4, and B1 is elected with epoch 4. B resumes, executes step 4 and also
# takes epoch 4. With the smaller node ID it wins the collision and takes back all its slots.
# Reproduced on Redis 7.0.15, 7.2.11, 8.6.2 and 8.8.0.
title: Step 4 undoes a failover of the destination
dialect: redis-8

cluster:
  A: {slots: [7, anchor]}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

servers: {failure-detection: true}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {pause: B}

check:
  always: [one-owner]

expect:
  one-owner: violated
