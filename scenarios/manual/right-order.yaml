# The six steps of the manual for moving one hash slot, in the manual's order, while any one
# node may crash and come back and the operator may walk away at any point. At no moment is the
# slot without an owner, and in the end all nodes agree on one. The last two properties show
# that the search saw a crash, and that it saw the migration done.
title: The manual's order
teaches: Without failover, neither a restart nor an aborted procedure leaves the slot ownerless.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, home]}    # the source
  B: {epoch: 2, slots: [home]}       # the destination
  C: {epoch: 3, slots: [home]}       # a bystander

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
  always: [owned, one-owner]
  eventually always: [agreed]
  sometimes: [crashed, owner-changed, procedure-done]

expect:
  owned: holds
  one-owner: holds
  agreed: holds
  crashed: reached
  owner-changed: reached
  procedure-done: reached
