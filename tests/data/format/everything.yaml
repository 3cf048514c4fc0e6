# A comment.
title: "Everything: at once"
description: >
  Covers most keys of the format,
  including this folded scalar.
dialect: [redis-7.0, valkey-8.0]
rules: {bump-on-import: false, not-claiming-remembered: true}
cluster:
  A: {epoch: 5, slots: [7, 100-200, anchor], keys: {7: 2, 12182: [foo]}}
  B: {id: "ffffffffffffffffffffffffffffffffffffffff", slots: [anchor]}
  A1: {replica-of: A}
current-epoch: 9
views:
  B: {current-epoch: 3, owners: {7: none, 150: B}, migrating: {100: A}, suspects: [A],
      masters: [A1]}
  A1: {last-vote-epoch: 2, epochs: {B: 8}, importing: {7: B}, failed: [B], replicas: {B: none}}
operators:
  first:
    may-abort: true
    fair: true
    on-error: retry
    retries: 5
    steps:
      - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
      - {step: 3, migrate-keys: 7, from: A, to: B, replace: true, on-no-reply: skip, on-error: continue}
      - {step: bad, to: A, send: "cluster setslot '16384' node B", on-error: stop}
  second:
    wait-for: first
    steps:
      - {step: meet, to: A, send: CLUSTER MEET B, wait-for: 3}
      - {step: migrate, to: A, send: 'MIGRATE B "" 0 1000 KEYS foo'}
faults:
  - {crash: [A, B], max: 2, between-steps: [1, bad], restart: never, power-loss: true}
  - {crash: any}
  - {partition: [[A, A1], B], symmetric: false, heals: never, after-step: 3}
  - {partition: any, before-step: bad}
  - {pause: B}
  - {abort: second, before-step: migrate}
  - {drop-reply: any}
network: {heartbeats: ping-pong, streams: 2, max-heartbeats-in-flight: 2, max-messages-in-flight: 8}
timed-runs: {keys: 5, batch: 2, latency: 1ms-2ms, command: 1ms, key: 5us, config-write: 3ms,
             restart: 1s-2s, pause: 3s, partition: 4s, after-last-step: 1s, traffic: 50,
             config-fsync: 2ms, socket-write: 5us-9us, reconnect: 2ms, snapshot-key: 3us}
servers:
  require-full-coverage: false
  allow-replica-migration: false
  persist-keys: false
  partial-resync: false
  replica-validity-factor: 0
  prefer-hostnames: true
  node-timeout-ms: 2000
  blacklist-ttl-ms: unlimited
  failure-detection: true
  max-false-suspicions: 3
  max-elections: 2
max-delays: 1

check:
  always: [slot-has-owner, one-owner]
  eventually-always: [views-agree]
  leads-to: [{crashed: slot-has-owner}]
  sometimes: [owner-changed]
expect:
  slot-has-owner: violated
  one-owner: holds
  views-agree: violated
  crashed leads to slot-has-owner: holds
  owner-changed: reached
  valkey-8.0: {slot-has-owner: holds, owner-changed: unreachable}
