title: t
dialect: valkey-9
cluster: {masters: 3, replicas: 0}
operator:
  steps:
  - {step: 1, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B}
  - {step: 2, to: B, send: CLUSTER NODES, until: owner 7 B, retries: unlimited}
  - {step: 3, to: C, send: CLUSTER SETSLOT 8 IMPORTING A}
  - {step: 4, to: B, send: CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE C}
  - {step: 5, to: B, send: CLUSTER GETSLOTMIGRATIONS, until: migration 7 failed, retries: unlimited}
  - {step: 6, to: C, send: CLUSTER SETSLOT 8 STABLE}
