# After migrating the keys, the tool counts those left on the source. It reassigns the slot if there
# are none, and rolls back otherwise. MIGRATE may time out once although the destination is
# reachable (max-migrate-timeouts). Without the condition, the source would release the slot and
# delete the remaining key. With it, no key is lost, but a copy that arrives late is orphaned on the
# destination.
title: Reassign the slot only if the source has no keys left
description: Counting keys before step 4 prevents key loss, but a rollback can orphan a copy.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor], keys: {7: 1}}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B, on-error: continue}
    - {step: count, to: A, send: CLUSTER COUNTKEYSINSLOT 7}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B, if: count is 0}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B, if: 4 succeeded}
    - {step: undo A, to: A, send: CLUSTER SETSLOT 7 STABLE, if: count is not 0}
    - {step: undo B, to: B, send: CLUSTER SETSLOT 7 STABLE, if: undo A succeeded}

servers: {max-migrate-timeouts: 1}

check:
  always: [slot-has-owner, no-key-loss, no-lost-writes]
  eventually-always: [no-open-slots, views-agree, no-orphaned-keys, procedure-terminates]
  sometimes: [procedure-done, owner-changed]

expect:
  slot-has-owner: holds
  no-key-loss: holds
  no-lost-writes: holds
  no-open-slots: holds
  views-agree: holds
  no-orphaned-keys: violated
  procedure-terminates: holds
  procedure-done: reached
  owner-changed: reached
