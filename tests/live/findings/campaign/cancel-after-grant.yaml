title: An atomic migration is cancelled after the destination has taken over

cluster:
  A: {slots: [0-8191], keys: {3300: [b]}}
  B: {slots: [8192-16383]}

script:
  # A learns of the takeover only from B's heartbeat.
  - {delay: [B, A], by: 200ms, symmetric: false}
  - {migrate: 3300, to: B, atomic: true}
  - {to: B, send: CLUSTER NODES, assert: owner 3300 B, within: 5s}
  # On Redis, the command is CLUSTER MIGRATION CANCEL ALL.
  - {to: A, send: CLUSTER CANCELSLOTMIGRATIONS, on-error: continue}
  - {workload: [string], tags: [b], for: 10ms}
