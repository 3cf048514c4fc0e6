# ../format/names.yaml in legacy spelling. Do not convert: it tests the alias table.
title: Property and rule names
teaches: Uses them in checks, expectations and dialects.
dialect: [redis-7.0, redis-7.0+stranger-meets-votes-spaced]
rules:
  best-replica-at-once: on
  granted-slot-is-anybodys: on
  later-options: on
  lone-master-fails-alone: on
  manual-failover-at-once: on
  marks-follow-failover: on
  old-role-dropped: on
  presence-seen-by-exec: on
  shard-mates-keep-marks: on
  slots-read-first: on
  stranger-meets: on
  votes-spaced: on
  follow-grand-master: on
  grand-master-at-role-change: on
  todo-read-live: on
cluster:
  A: {slots: [7, home]}
  B: {slots: [home]}
network: {silent: [A]}
clients:
  sessions:
    c: {policy: asking-apart, program: [GET k]}
faults:
  - {crash: A, restart: any time}
check:
  leads to: [{link-cut: agreed}]
  always:
    - agreed
    - clients-end
    - closed
    - collision
    - irreplaceable
    - keys-kept
    - keys-safe
    - link-cut
    - marks-name-masters
    - no-stray-key
    - operator-stopped
    - owned
    - procedure-ends
    - replaceable
    - replicas-follow
    - two-claim
    - two-copies
    - writers-wait
expect:
  link-cut leads to agreed: holds
  agreed: holds
  clients-end: holds
  closed: holds
  collision: holds
  irreplaceable: holds
  keys-kept: holds
  keys-safe: holds
  link-cut: holds
  marks-name-masters: holds
  no-stray-key: holds
  operator-stopped: holds
  owned: holds
  procedure-ends: holds
  replaceable: holds
  replicas-follow: holds
  two-claim: holds
  two-copies: holds
  writers-wait: holds
  redis-7.0+stranger-meets-votes-spaced: {owned: violated}
