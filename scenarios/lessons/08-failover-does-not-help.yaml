# Lesson 8. Illustrates "even after a successful failover" in the CLUSTER SETSLOT documentation of
# steps 4 and 5. Step 5 runs first, the destination fails before step 4, and its replica is
# promoted. The replica inherits its master's slots, which do not include slot 7. FAILOVER TAKEOVER
# replaces the election to keep the state space small. In valkey-8.0, the replica has its master's
# importing state and completes the import when it learns that A released the slot. Even so, it can
# lose the slot again, because nodes have two connections: an old heartbeat of B arrives after B's
# claim, and the replica then accepts an old claim of A. Valkey 9.1.0 confirms this.
title: Wrong order with a failover of the destination
description: A promoted replica inherits only its master's slots, so it cannot replace step 4.
dialect: [redis-7.0, redis-3.0, redis-7.2, valkey-8.0]

cluster:
  A: {epoch: 1, slots: [7, anchor]}    # the source; anchor: a slot that never migrates
  B: {epoch: 2, slots: [anchor]}       # the destination
  B1: {replica-of: B}

operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: failover, to: B1, send: CLUSTER FAILOVER TAKEOVER}

faults:
  - {crash: B, max: 1, between-steps: [5, failover], restart: never}

check:
  eventually-always: [views-agree]
  sometimes: [promoted, promoted-and-unowned]

expect:
  views-agree: violated
  promoted: reached
  promoted-and-unowned: reached
