title: t
dialect: redis-8
cluster: {A: {slots: [7,anchor]}, B: {slots: [anchor]}, C: {slots: [anchor]}}
operator:
  steps:
  - {step: 1, to: A, send: PING}
faults: [{crash: [B,C], max: 2, restart: never}]
