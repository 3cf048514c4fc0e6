# Lesson 5. One key of the command is on the source and the other is on the destination. Neither
# node can execute the command until the operator migrates the remaining key.
title: Two keys on different nodes
description: A multi-key command fails with TRYAGAIN until all its keys are on one node.
dialect: [redis-7.0, redis-3.0, redis-7.2, valkey-8.0]

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [12182, anchor], keys: {12182: ["{foo}1"]}}
  B: {epoch: 2, slots: [anchor], keys: {12182: ["{foo}2"]}}

views:
  A: {migrating: {12182: B}}
  B: {importing: {12182: A}}

operator:
  fair: true
  steps:
    - {step: 3, migrate-keys: 12182, from: A, to: B}

clients:
  sessions:
    c:
      map: {12182: A}
      program: ["MGET {foo}1 {foo}2"]

check:
  always: [linearizable]
  sometimes: [client-error, clients-terminate]

expect:
  linearizable: holds
  client-error: reached
  clients-terminate: reached
