# handover is a proposal that no server implements; see docs/handover.md.
title: The source restarts during a reshard
description: The tool ignores two errors of step 5, so the proposal must not reply with them.
dialect: handover

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: [b]}}
  A1: {replica-of: A}
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator: {tool: reshard 8.0, slot: 3300, from: A, to: B, fair: true}
servers: {persist-keys: true}
faults: [{crash: A}]
max-delays: 1

check:
  leads-to: [{procedure-done: no-open-slots}]

expect: {procedure-done leads to no-open-slots: holds}
