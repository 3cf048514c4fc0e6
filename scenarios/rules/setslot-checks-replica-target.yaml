# The operator assigns the slot to a replica by mistake. If the command is rejected, the owner is
# unchanged. If it is accepted, the slot is assigned to a node that cannot claim it.
title: A slot is assigned to a replica
description: SETSLOT must check that the target node is a master.
dialect: [redis-7.0, redis-7.0-setslot-checks-replica-target]    # -rule: without that rule

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  B1: {replica-of: B}

operator:
  fair: true
  steps:
    - {step: assign-to-replica, to: A, send: CLUSTER SETSLOT 7 NODE B1}

check:
  always: [slot-has-owner]
  sometimes: [command-refused]

expect:
  slot-has-owner: holds
  command-refused: reached
  redis-7.0-setslot-checks-replica-target: {slot-has-owner: violated, command-refused: unreachable}
