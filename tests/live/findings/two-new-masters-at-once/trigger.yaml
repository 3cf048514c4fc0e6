title: Concurrent reshards from A to B and from A to C

cluster:
  A: {slots: [0-5460], keys: {0: 1, 1: 1, 2: 1}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}

script:
  - cli: reshard A --cluster-from <A.id> --cluster-to <B.id> --cluster-slots 3
    background: true
    on-error: continue
  - cli: reshard A --cluster-from <A.id> --cluster-to <C.id> --cluster-slots 3
    on-error: continue
