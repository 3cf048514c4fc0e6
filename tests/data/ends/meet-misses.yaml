title: t
dialect: redis-8
cluster: {A: {slots: [0-16383]}, N: {joined: false}}
operator:
  steps:
  - {step: 1, to: A, send: CLUSTER MEET 127.0.0.1 9}
