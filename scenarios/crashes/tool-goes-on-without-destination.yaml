# The tool continues with the next command if a node does not reply. The destination fails
# permanently before the keys are listed. The slot is empty and listing involves only the source, so
# step 3 succeeds. The tool skips step 4, and step 5 makes the source release the slot.
title: A tool continues after the destination has failed
description: A tool that skips unresponsive nodes can assign a slot to a failed node.
dialect: redis-7.0

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  fair: true
  on-no-reply: skip
  on-error: continue
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}

faults:
  - {crash: B, max: 1, between-steps: [2, 3], restart: never}

network: {streams: 1}  # keeps the search exhaustive
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  always: [slot-has-owner]
  eventually-always: [procedure-terminates]
  sometimes: [crashed]

expect:
  slot-has-owner: violated
  procedure-terminates: holds
  crashed: reached
