title: A replica moves to a master that stalls before the first sync

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383], keys: {15495: ["{a}1", "{a}2"]}}
  A1: {replica-of: A}
  A2: {replica-of: A}
  C1: {replica-of: C}

skip-checks: [topology-replies-agree]

script:
  - {crash: C1}
  - {to: A1, send: CLUSTER NODES, assert: "contains slave,fail <C.id>", within: 40s}
  - {pause: C, for: 30s, after: 1s}
  - {to: C, send: READONLY, after: 5s}
  - {to: C, send: "EXISTS {a}1 {a}2", assert: is 2, within: 10s}
