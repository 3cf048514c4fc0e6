# The manual's six steps for a slot that holds two keys, while any one node may crash and come
# back and the operator may walk away at any point. Step 3 is what tools make of it: list the keys,
# MIGRATE them, list again. MIGRATE sends each key, waits for its answer, and deletes it then: a
# crash can come between any two of these, so a key may lie at both ends for a while, but never at
# neither. The last two properties show that the search saw the crash and the finished migration.
title: The manual's order, with keys
teaches: With durable keys and without failover, no restart during MIGRATE loses a key.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, home], keys: {7: 2}}    # the source, with two keys of the slot
  B: {epoch: 2, slots: [home]}                     # the destination
  C: {epoch: 3, slots: [home]}                     # a bystander

operator:
  may stop: on
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, move keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {crash: any, at most: 1, restart: any time}

check:
  always: [owned, one-owner, keys-kept]
  eventually always: [agreed]
  sometimes: [crashed, owner-changed, procedure-done]

expect:
  owned: holds
  one-owner: holds
  keys-kept: holds
  agreed: holds
  crashed: reached
  owner-changed: reached
  procedure-done: reached
