# A node executes a command, but the reply is dropped and the operator retries. This can happen at
# any step.
title: Replies to the operator are dropped
description: Every command of the documented procedure is safe to retry.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {drop-reply: operator, max: 2}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [views-agree, procedure-terminates]
  sometimes: [procedure-done, command-refused]

expect:
  slot-has-owner: holds
  views-agree: holds
  procedure-terminates: holds
  procedure-done: reached
  command-refused: unreachable
