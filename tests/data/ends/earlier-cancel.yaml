title: t
dialect: valkey-9
cluster: {masters: 3, replicas: 0}
operator:
  steps:
  - {step: 0, to: C, send: CLUSTER CANCELSLOTMIGRATIONS, on-error: continue}
  - {step: 1, to: B, send: CLUSTER SETSLOT 8 IMPORTING A}
  - {step: 2, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B}
  - {step: 3, to: A, send: CLUSTER GETSLOTMIGRATIONS, until: migration 7 success or failed, retries: unlimited}
  - {step: 4, to: B, send: CLUSTER SETSLOT 8 STABLE}
