title: "Control: one reshard after the other"

cluster:
  A: {slots: [0-5460], keys: {0: 100}}
  B: {slots: [5461-10922], keys: {5461: 100}}
  C: {slots: [10923-16383]}

script:
  - cli: reshard A --cluster-from <A.id> --cluster-to <B.id> --cluster-slots 1
  - {sleep: 1s}
  - cli: reshard B --cluster-from <B.id> --cluster-to <A.id> --cluster-slots 1
  - {to: C, send: CLUSTER INFO, assert: "contains cluster_state:ok", after: 30s}
