# X collides with B, which the reduction drops. It then takes the epoch 6, and A deletes its key.
title: A new node collides with a bystander
cluster:
  A: {epoch: 5, slots: [0-5460], keys: {7: 1}}
  B: {epoch: 1, slots: [5461-10922]}
  C: {epoch: 3, slots: [10923-13000]}
  D: {epoch: 4, slots: [13001-16383]}
  X: {joined: false}
operator:
  steps:
    - {step: 1, to: X, send: CLUSTER ADDSLOTS 7}
    - {step: 2, to: X, send: CLUSTER BUMPEPOCH}
    - {step: 3, to: C, send: CLUSTER MEET X}
check: {always: [no-key-loss]}
