title: "Control: the heartbeat arrives before the second migration"

cluster:
  A: {slots: [0-5460], keys: {3300: ["{b}1", "{b}2", "{b}3"]}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}

script:
  # B's links to C get lower file descriptors than those to A.
  - {crash: A}
  - {crash: C, for: 200ms}
  - {restart: A, after: 1s}
  - {sleep: 3s}
  # Delay the heartbeats in which A still claims the slot.
  - {delay: [A, B], by: 6s, for: 3s, symmetric: false}
  - {migrate: 3300, to: B}
  - {sleep: 7s}
  # Stop B before it reads A's request to take over.
  - {to: B, send: DEBUG SLOTMIGRATION PREVENT-PAUSE 1}
  # The migration reuses one of those descriptors, so B reads it before the cluster bus.
  - {crash: C, for: 1s, background: true}
  - {to: B, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE A, after: 20ms}
  - {to: B, send: CLUSTER GETSLOTMIGRATIONS, assert: contains waiting-to-pause, within: 2s}
  - {pause: A, after: 1500ms}
  - {to: B, send: DEBUG SLOTMIGRATION PREVENT-PAUSE 0}
  - {to: B, send: CLUSTER GETSLOTMIGRATIONS, assert: contains failover-paused, within: 2s}
  - {pause: B, after: 150ms}
  - {resume: A}
  # B reads the request and the heartbeat in one iteration of its event loop.
  - {resume: B, after: 3s}
  - {to: A, send: CLUSTER COUNTKEYSINSLOT 3300, assert: is 3, after: 10s}
