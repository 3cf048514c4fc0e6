title: "Control: the reshard waits for the new epoch"

cluster:
  A: {slots: [0-5460], keys: {0: ["{06S}1", "{06S}2", "{06S}3"]}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}

script:
  - {migrate: 0, to: C, last-step: 2}
  - {to: A, send: 'MIGRATE C "" 0 5000 KEYS {06S}1'}
  - {cli: fix A}
  # A reconnection sends a heartbeat, so B learns A's epoch before C does.
  - {reset: [A, B]}
  - {to: B, send: CLUSTER NODES, assert: greatest-epoch A, within: 1s}
  - {to: [B, C], send: CLUSTER NODES, assert: greatest-epoch A, within: 20s}
  - cli: reshard C --cluster-from <A.id> --cluster-to <C.id> --cluster-slots 1
