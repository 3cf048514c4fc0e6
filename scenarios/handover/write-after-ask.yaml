# handover is a proposal that no server implements; see docs/handover.md.
title: The source fails after it has redirected a write
description: The source replies ASK only if its successor would do the same.
dialect: handover

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: [b]}}
  A1: {replica-of: A}
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}

operator: {migrate: 3300, from: A, to: B}
clients: {sessions: {writer: {map: {3300: A}, program: [SET b 1], policy: {attempts: 2}}}}
faults: [{crash: A, restart: never}]
max-delays: 1

check:
  always: [no-lost-writes]

# A write to A itself is still replicated asynchronously.
expect: {no-lost-writes: documented}
