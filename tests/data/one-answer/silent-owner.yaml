# A adds a slot, and in the model it never announces that. A server has no such switch.
title: An owner that sends no heartbeats
cluster: {A: {slots: [anchor]}, B: {slots: [7, anchor]}}
network: {suppress-heartbeats: [A]}
operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER DELSLOTS 7}
    - {step: 2, to: A, send: CLUSTER DELSLOTS 7}
    - {step: 3, to: A, send: CLUSTER ADDSLOTS 7}
check: {eventually-always: [views-agree]}
