# Starts from the partially migrated slot of fix-under-traffic.yaml, but the operator resumes the
# documented procedure at step 3.
title: An interrupted migration is completed manually under traffic
description: All keys stay accessible while an interrupted migration is completed.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:    # anchor: a slot that never migrates
  S: {epoch: 1, slots: [12182, anchor], keys: {12182: ["{foo}1", "{foo}2"]}}
  D: {epoch: 2, slots: [anchor], keys: {12182: ["{foo}3"]}}

views:
  S: {migrating: {12182: D}}
  D: {importing: {12182: S}}

operator:
  fair: true
  steps:
    - {step: 3, migrate-keys: 12182, from: S, to: D}
    - {step: 4, to: D, send: CLUSTER SETSLOT 12182 NODE D}
    - {step: 5, to: S, send: CLUSTER SETSLOT 12182 NODE D}

clients:
  sessions:
    one: {program: ["GET {foo}3"], map: {12182: S}}
    two: {program: ["GET {foo}1"], map: {12182: S}}

check:
  always: [linearizable]
  sometimes: [procedure-done]

expect:
  linearizable: holds
  procedure-done: reached
