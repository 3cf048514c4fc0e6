# handover is a proposal that no server implements; see docs/handover.md.
title: A new node takes a slot of the cluster before it joins
description: Its record wins, but the slot returns to the shard that has the keys.
dialect: handover

cluster:    # anchor: a slot that never migrates
  A: {epoch: 1, slots: [anchor]}
  N: {joined: false}

operator:
  fair: true
  steps:
    - {step: assign, to: A, send: CLUSTER ADDSLOTS 12182}
    - {step: write, to: A, send: SET foo 1}
    - {step: take, to: N, send: CLUSTER ADDSLOTS 12182}
    - {step: meet, to: N, send: CLUSTER MEET A}

max-delays: 1

check:
  eventually-always: [no-orphaned-keys, views-agree]
  sometimes: [procedure-done]

expect: {no-orphaned-keys: holds, views-agree: holds, procedure-done: reached}
