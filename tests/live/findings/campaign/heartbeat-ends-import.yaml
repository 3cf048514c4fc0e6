title: An old heartbeat of the source ends an import

# A sends B a heartbeat before it owns the slot. It arrives when B imports the slot from A.
cluster:
  A: {epoch: 1, slots: [0-5460]}
  B: {epoch: 2, slots: [5461-10921]}
  C: {epoch: 3, slots: [10922-16383], keys: {12182: [foo]}}

script:
  - {partition: [A, B], for: 5s, background: true}
  - {migrate: 12182, to: A, after: 4s}
  - {to: B, send: CLUSTER SETSLOT 12182 IMPORTING A, after: 100ms}
  - {to: A, send: CLUSTER SETSLOT 12182 MIGRATING B, on-error: continue}
  - {to: A, send: MIGRATE B foo 0 5000, after: 2s, on-error: continue}
  - {to: [B, A], send: CLUSTER SETSLOT 12182 NODE B}
