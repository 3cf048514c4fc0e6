# A replica of A requests votes, is reconfigured to replicate B, and starts a failover of B. If the
# first election is not reset, the votes for A's slots make it the master of B's slots. A and C
# would deny that request, because they know that C now owns slot 7. The last step succeeds only if
# the replica has become the owner of that slot. All this happens between two heartbeats, since one
# from B would return slot 7 to B.
title: Votes to replace one master are used to replace another
description: A replica must reset its election when it changes masters.
dialect: [redis-7.0, redis-7.0-votes-survive-reparenting]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [7, anchor]}
  C: {epoch: 3, slots: [anchor]}
  A1: {replica-of: A}

operator:
  fair: true
  steps:
    - {step: failover, to: A1, send: CLUSTER FAILOVER FORCE}
    - {step: change-master, to: A1, send: CLUSTER REPLICATE B}
    - {step: notify-A, to: A, send: CLUSTER SETSLOT 7 NODE C}
    - {step: notify-C, to: C, send: CLUSTER SETSLOT 7 NODE C}
    - {step: second-failover, to: A1, send: CLUSTER FAILOVER FORCE}
    - {step: verify-owner, to: A1, send: CLUSTER SETSLOT 7 MIGRATING C}

network: {suppress-heartbeats: [A, B, C, A1]}

check:
  sometimes: [command-refused, procedure-done]

expect:
  command-refused: reached
  procedure-done: reached
  redis-7.0-votes-survive-reparenting: {procedure-done: unreachable}
