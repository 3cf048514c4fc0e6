# A master that loses its last slot becomes a replica of the destination, and so does its replica.
# Both are then removed as by `redis-cli --cluster del-node`. `wait-for` also ends if the tool
# fails, so the first step makes sure that D has been drained.
title: Drain a shard and remove it
description: The last 100 slots of a master move away, and the cluster forgets it and its replica.
dialect: redis-8

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16283]}
  D: {slots: [16284-16383]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}
  D1: {replica-of: D}

operators:
  drain: {tool: reshard 7.0, from: D, to: C, slots: 100}
  remove:
    wait-for: drain
    steps:
      - {step: drained, to: D, send: CLUSTER NODES, expect: owner 16383 C}
      - {step: A-forgets-D1, to: A, send: CLUSTER FORGET D1, ignore-errors: ERR Unknown node}
      - {step: B-forgets-D1, to: B, send: CLUSTER FORGET D1, ignore-errors: ERR Unknown node}
      - {step: C-forgets-D1, to: C, send: CLUSTER FORGET D1, ignore-errors: ERR Unknown node}
      - {step: A1-forgets-D1, to: A1, send: CLUSTER FORGET D1, ignore-errors: ERR Unknown node}
      - {step: B1-forgets-D1, to: B1, send: CLUSTER FORGET D1, ignore-errors: ERR Unknown node}
      - {step: C1-forgets-D1, to: C1, send: CLUSTER FORGET D1, ignore-errors: ERR Unknown node}
      - {step: reset-D1, to: D1, send: CLUSTER RESET SOFT}
      - {step: A-forgets-D, to: A, send: CLUSTER FORGET D, ignore-errors: ERR Unknown node}
      - {step: B-forgets-D, to: B, send: CLUSTER FORGET D, ignore-errors: ERR Unknown node}
      - {step: C-forgets-D, to: C, send: CLUSTER FORGET D, ignore-errors: ERR Unknown node}
      - {step: A1-forgets-D, to: A1, send: CLUSTER FORGET D, ignore-errors: ERR Unknown node}
      - {step: B1-forgets-D, to: B1, send: CLUSTER FORGET D, ignore-errors: ERR Unknown node}
      - {step: C1-forgets-D, to: C1, send: CLUSTER FORGET D, ignore-errors: ERR Unknown node}
      - {step: reset-D, to: D, send: CLUSTER RESET SOFT}
