title: t
dialect: redis-8
cluster: {masters: 3}
operators:
  m:
    steps:
    - {step: m1, to: A, send: CLUSTER SETSLOT 7 NODE B, on-error: continue}
  n:
    wait-for: m
    tool: fix 7.0
    slot: 9
