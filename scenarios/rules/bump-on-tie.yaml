# A takes a slot of C, which has the same config epoch. A knows no greater epoch, so it keeps its
# own, and B rejects its claim. A heartbeat of C would make A resolve the collision, but C has
# crashed. With valkey#4092, which no measured release has, A takes a new epoch at once.
title: Taking a slot from a dead master with the same config epoch
description: A bump without consensus must also end a tie, because a dead master never does.
dialect: [valkey-9, valkey-9+bump-on-tie]    # +rule: with that rule

# C has the greater ID, so it never takes a new epoch itself. An anchor is a slot that never moves.
cluster:
  A: {epoch: 2, slots: [anchor], id: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa}
  B: {epoch: 1, slots: [anchor], id: bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb}
  C: {epoch: 2, slots: [7, anchor], id: cccccccccccccccccccccccccccccccccccccccc}

operator:
  fair: true
  steps:
    - {step: 1, to: A, send: CLUSTER SETSLOT 7 IMPORTING C}
    - {step: 4, to: A, send: CLUSTER SETSLOT 7 NODE A}

faults:
  - {crash: C, restart: never}

network: {streams: 1}  # keeps the search exhaustive

check:
  eventually-always: [views-agree]

expect:
  views-agree: violated
  valkey-9+bump-on-tie: {views-agree: holds}
