# The tool moves both slots of A to B. Valkey executes SETSLOT NODE on B's replica B1 first, and B
# does not execute it if that takes too long. B1 then tells A that B owns the last slot, and A
# becomes a replica. B would complete the import by itself only if A were still a master.
title: A drained master gives up its last slot too early
description: Set cluster-allow-replica-migration no before you empty a master.
dialect: valkey-9
cluster:
  A: {epoch: 2, slots: [0-1], keys: {1: 1}}
  B: {epoch: 1, slots: [2-16383]}
  B1: {replica-of: B}
operator: {tool: reshard 8.0, slots: 2, from: A, to: B}
max-delays: 2
check:
  always: [slot-has-owner]
  eventually-always: [views-agree]
expect: {slot-has-owner: violated, views-agree: violated}
