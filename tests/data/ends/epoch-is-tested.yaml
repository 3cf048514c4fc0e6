title: t
dialect: redis-8
cluster: {A: {slots: [7]},B: {slots: [8]},C: {slots: [9]},D: {slots: [10]}}
operators:
  m:
    steps:
    - {step: m1, to: A, send: CLUSTER NODES}
    - {step: m2, to: A, send: CLUSTER DELSLOTS 7, if: m1 epoch 1 D}
