title: Concurrent reshards from A to B and from B to C

cluster:
  A: {slots: [0-5460], keys: {0: 1, 1: 1, 2: 1, 3: 1, 4: 1, 5: 1}}
  B: {slots: [5461-10922], keys: {5461: 1, 5462: 1, 5463: 1, 5464: 1, 5465: 1, 5466: 1}}
  C: {slots: [10923-16383]}

script:
  - cli: reshard A --cluster-from <A.id> --cluster-to <B.id> --cluster-slots 6
    background: true
    on-error: continue
  - cli: reshard B --cluster-from <B.id> --cluster-to <C.id> --cluster-slots 6
    on-error: continue
