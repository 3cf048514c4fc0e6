# The manual's procedure on a whole small cluster: three masters with a replica each, any one
# process may crash and come back, any one link may be cut and heal, the operator may walk away,
# and two heartbeats may be under way on each of the two connections between two nodes. This
# search is inconclusive within the default limits and runs only when the file is named.
title: Three masters, three replicas, a crash and a cut
teaches: Without failover, the right order is expected to survive a restart and a partition.
dialect: [redis-7.0, redis-3.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, home]}    # the source
  B: {epoch: 2, slots: [home]}       # the destination
  C: {epoch: 3, slots: [home]}       # a bystander
  A1: {replica of: A}
  B1: {replica of: B}
  C1: {replica of: C}

operator:
  may stop: on
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, move keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

network: {streams: 2, heartbeats in flight: 2}

faults:
  - {crash: any, at most: 1, restart: any time}
  - {cut: any, at most: 1, heals: any time}

check:
  always: [owned, one-owner]
  sometimes: [crashed, link-cut, owner-changed, procedure-done]

expect:
  owned: holds
  one-owner: holds
  crashed: reached
  link-cut: reached
  owner-changed: reached
  procedure-done: reached
