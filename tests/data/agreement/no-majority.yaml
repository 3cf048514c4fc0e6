title: Two of three masters die, and their replicas cannot be elected
dialect: redis-7.0
cluster:
  A: {slots: [3300, anchor], keys: {3300: ["{b}1"]}}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  B1: {replica-of: B}
  C1: {replica-of: C}
servers: {node-timeout-ms: 2000}
faults: [{crash: [B, C], max: 2, restart: never}]
max-delays: 1
