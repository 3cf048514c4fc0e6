title: "Control: one reshard after the other"

cluster:
  A: {slots: [0-5460], keys: {0: 1, 1: 1, 2: 1}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}

script:
  - cli: reshard A --cluster-from <A.id> --cluster-to <B.id> --cluster-slots 3
  - {sleep: 1s}
  - cli: reshard A --cluster-from <A.id> --cluster-to <C.id> --cluster-slots 3
