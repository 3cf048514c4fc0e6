# Valkey 9: B takes ownership of the slot and then fails permanently. Its replica B1 has the keys,
# but learns slot ownership only from the cluster bus and has not received B's claim. When promoted
# by FAILOVER TAKEOVER, B1 deletes the keys and does not claim the slot, which stays assigned to the
# failed node.
title: The destination's replica is promoted without the slot
description: Wait until all nodes agree on the owner before running FAILOVER TAKEOVER.
dialect: valkey-9
cluster:
  A: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}1"]}}  # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  B1: {replica-of: B}
operator:
  fair: true
  steps:
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B}
    - {step: failover, to: B1, send: CLUSTER FAILOVER TAKEOVER}
faults:
  - {crash: B, max: 1, restart: never}
check:
  sometimes: [promoted-and-unowned]
expect: {promoted-and-unowned: reached}
