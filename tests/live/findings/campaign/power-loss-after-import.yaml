title: The destination loses power after SETSLOT NODE

# B has the greatest config epoch, so it does not bump it, and does not sync nodes.conf.
cluster:
  A: {epoch: 1, slots: [0-8191], keys: {3300: ["{b}1", "{b}2"]}}
  B: {epoch: 2, slots: [8192-16383]}

servers: {node-timeout-ms: 2000}

script:
  - {migrate: 3300, to: B}
  - {crash: B, power-loss: true, after: 200ms, for: 200ms}
