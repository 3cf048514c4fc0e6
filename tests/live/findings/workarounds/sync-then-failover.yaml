title: A new replica is promoted after its first sync
dialect: redis-8

cluster:
  A: {slots: [3300, anchor], keys: {3300: [b]}}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {slots: []}
  B1: {replica-of: B}
  C1: {replica-of: C}

# The servers' default delay of the full sync.
servers: {options: {repl-diskless-sync-delay: 5}}

operator:
  fair: true
  retries: unlimited
  steps:
    - {step: attach, to: A1, send: CLUSTER REPLICATE A}
    - {step: role on A, to: A, send: CLUSTER NODES, until: replica A1}
    - {step: role on B, to: B, send: CLUSTER NODES, until: replica A1}
    - {step: role on C, to: C, send: CLUSTER NODES, until: replica A1}
    - {step: synced, to: A1, send: INFO replication, until: "contains link_status:up"}
    - {step: promote, to: A1, send: CLUSTER FAILOVER}

faults:
  - {crash: any}

max-delays: 0

check:
  always: [slot-has-owner, one-owner, no-key-loss]
  sometimes: [procedure-done, promoted]

expect:
  slot-has-owner: holds
  one-owner: holds
  no-key-loss: holds
  procedure-done: reached
  promoted: reached
