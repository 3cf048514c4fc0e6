# Reported as redis/redis#9223, #10489 and #11104. When the source loses its last slot, the
# destination's broadcast turns it into a replica. The source rejects step 5 unless the command
# arrives before the broadcast.
title: Step 5 races with the broadcast when the last slot migrates
description: Step 5 succeeds or fails depending on which of two messages arrives first.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7]}         # the source, with no other slots
  B: {epoch: 2, slots: [anchor]}    # the destination; anchor: a slot that never migrates

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}

check:
  always: [slot-has-owner]
  sometimes: [command-refused, procedure-done]

expect:
  slot-has-owner: holds
  command-refused: reached
  procedure-done: reached
