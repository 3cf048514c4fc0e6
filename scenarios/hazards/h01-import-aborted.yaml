# This loss of ownership also affects Valkey 8. SETSLOT STABLE clears the destination's
# importing state before the source assigns it the slot, so there is no import to complete.
title: The source releases the slot after the import was aborted
description: Valkey completes an import automatically only while the slot is in importing state.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  C: {epoch: 3, slots: [anchor]}       # a bystander

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: cancel-import, to: B, send: CLUSTER SETSLOT 7 STABLE}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}

check:
  always: [slot-has-owner]
  eventually-always: [views-agree]
  sometimes: [procedure-done]

expect: {slot-has-owner: violated, views-agree: violated, procedure-done: reached}
