title: --cluster fix reads the nodes during a manual failover

cluster:
  A: {slots: [0-3299]}
  B: {slots: [3300-3301], keys: {3300: ["{b}1", "{b}2"]}}
  C: {slots: [3302-16383]}
  B1: {replica-of: B}

servers: {node-timeout-ms: 2000}

script:
  # fix reads B1 while it is a replica, waits for C, and reads B when that is a replica too.
  - {pause: C, for: 500ms, background: true}
  - {cli: fix B1, background: true, on-error: continue}
  - {to: B1, send: CLUSTER FAILOVER, after: 100ms}
