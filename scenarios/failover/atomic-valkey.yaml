# Atomic slot migration without precautions. See docs/howto/migrate-under-failover.md.
title: Atomic migration on Valkey
description: One crash and an automatic failover can lose the keys of the slot.
dialect: [valkey-9]

cluster:    # anchor: a slot that never migrates
  A: {slots: [12182, anchor], keys: {12182: [foo]}}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

operator:
  fair: true
  steps:
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 12182 12182 NODE B}

servers: {persist-keys: true}

faults:
  - {crash: any}

max-delays: 0

check:
  always: [one-owner, no-key-loss]

expect:
  one-owner: violated
  no-key-loss: violated
