title: Property and rule names
description: Uses them in checks, expectations and dialects.
dialect: [redis-7.0, redis-7.0+meet-without-inbound-link-votes-rate-limited]
rules:
  best-replica-skips-delay: true
  granted-slot-accepts-any-claim: true
  extended-command-options: true
  single-master-marks-fail: true
  immediate-manual-failover: true
  open-slots-follow-failover: true
  stale-role-ignored: true
  exec-checks-key-presence: true
  same-shard-keeps-open-slots: true
  slots-parsed-first: true
  meet-without-inbound-link: true
  votes-rate-limited: true
  sub-replica-reparents-on-update: true
  replica-reparents-on-demotion: true
  before-sleep-rereads-flags: true
cluster:
  A: {slots: [7, anchor]}
  B: {slots: [anchor]}
network: {suppress-heartbeats: [A]}
clients:
  sessions:
    c: {policy: unpipelined-asking, program: [GET k]}
faults:
  - {crash: A, restart: anytime}
check:
  leads-to: [{partitioned: views-agree}]
  always:
    - views-agree
    - clients-terminate
    - no-open-slots
    - epoch-collision
    - failover-impossible
    - no-key-loss
    - no-lost-writes
    - partitioned
    - migration-peers-are-masters
    - no-orphaned-keys
    - operator-aborted
    - slot-has-owner
    - procedure-terminates
    - failover-possible
    - replicas-have-master
    - conflicting-claims
    - duplicate-key
    - writes-paused
expect:
  partitioned leads to views-agree: holds
  views-agree: holds
  clients-terminate: holds
  no-open-slots: holds
  epoch-collision: holds
  failover-impossible: holds
  no-key-loss: holds
  no-lost-writes: holds
  partitioned: holds
  migration-peers-are-masters: holds
  no-orphaned-keys: holds
  operator-aborted: holds
  slot-has-owner: holds
  procedure-terminates: holds
  failover-possible: holds
  replicas-have-master: holds
  conflicting-claims: holds
  duplicate-key: holds
  writes-paused: holds
  redis-7.0+meet-without-inbound-link-votes-rate-limited: {slot-has-owner: violated}
