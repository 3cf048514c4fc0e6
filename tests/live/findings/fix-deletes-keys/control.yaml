title: "Control: most keys are still on the source"

cluster:
  A: {slots: [0-5460], keys: {3300: ["{b}1", "{b}2", "{b}3"]}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}

script:
  - {migrate: 3300, to: B, last-step: 2}
  - {to: A, send: 'MIGRATE B "" 0 5000 KEYS {b}1'}
  - {cli: fix A}
