# After a failover, a third node learns that the old master is a replica before it receives the new
# master's claim. Without the rule, the slots are unassigned in its view in the meantime, and its
# cluster state is fail.
title: The old master's demotion arrives before the new master's claim
description: A demoted master's slots must stay assigned until the new master claims them.
dialect: [valkey-8.0, valkey-8.0-same-shard-keeps-slots]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
  A1: {replica-of: A}

operator:
  fair: true
  steps:
    - {step: failover, to: A1, send: CLUSTER FAILOVER TAKEOVER}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [state-ok]
  leads-to: [{procedure-done: views-agree}]

expect:
  state-ok: holds
  procedure-done leads to views-agree: holds
  valkey-8.0-same-shard-keeps-slots: {state-ok: violated}
