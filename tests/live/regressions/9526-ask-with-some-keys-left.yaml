title: MGET of keys of which only one has migrated (redis/redis#9526)

cluster:
  A: {slots: [0-8191], keys: {3300: ["{b}1", "{b}2"]}}
  B: {slots: [8192-16383]}

script:
  - {migrate: 3300, to: B, last-step: 2}
  - {to: A, send: "MIGRATE B {b}1 0 5000"}
  - {to: A, send: "MGET {b}1 {b}2", on-error: continue}
