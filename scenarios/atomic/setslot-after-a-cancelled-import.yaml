# Redis 8: an import is cancelled on the destination. The source keeps its migration task in the
# failed state and rejects SETSLOT for those slots until that task is cancelled too.
title: SETSLOT after a cancelled import
description: A SETSLOT-based tool can fail on a slot whose atomic import was cancelled.
dialect: redis-8
cluster:
  A: {epoch: 1, slots: [3300, anchor]}    # anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}
operator:
  fair: true
  steps:
    - {step: import, to: B, send: CLUSTER MIGRATION IMPORT 3300 3300}
    - {step: cancel, to: B, send: CLUSTER MIGRATION CANCEL ALL}
    - {step: 2, to: A, send: CLUSTER SETSLOT 3300 MIGRATING B}
check:
  always: [slot-has-owner]
  sometimes: [command-refused]
expect: {slot-has-owner: holds, command-refused: reached}
