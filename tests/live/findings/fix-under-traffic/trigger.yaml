title: --cluster fix while clients write

cluster:
  A: {slots: [0-5460], keys: {3300: 100}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}

script:
  - {migrate: 3300, to: B, last-step: 2}
  # The clients create their keys on B. A still has more keys, so fix moves them back.
  - {workload: [string, list, hash], tags: [b], for: 40ms, background: true}
  - {workload: [string, list, hash], tags: [b], for: 50ms, background: true}
  - {cli: fix A, after: 15ms, on-error: continue}
