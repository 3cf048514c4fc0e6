title: "Control: the reshard starts after the atomic migration"

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922], keys: {7365: 10}}
  C: {slots: [10923-16383], keys: {10923: 1000}}

# A snapshot takes no virtual time. This makes it take 10 ms, as that of a larger slot would.
servers: {options: {rdb-key-save-delay: 1000}}

script:
  - {migrate: 7365, to: C, atomic: true, after: 10s}
  - {to: [A, B, C], send: CLUSTER NODES, assert: owner 7365 C, within: 20s}
  - {migrate: 10923, to: B, after: 5ms, background: true, on-error: continue}
  - {workload: [string], tags: [c], for: 1s}
