# ../format/everything.yaml in legacy spelling. Do not convert: it tests the alias table.
# A comment.
title: "Everything: at once"
teaches: >
  Covers most keys of the format,
  including this folded scalar.
dialect: [redis-7.0, valkey-8.0]
rules: {bump-on-import: off, not-claiming-remembered: true}
cluster:
  A: {epoch: 5, slots: [7, 100-200, home], keys: {7: 2, 12182: [foo]}}
  B: {id: "ffffffffffffffffffffffffffffffffffffffff", slots: [home]}
  A1: {replica of: A}
current epoch: 9
views:
  B: {current epoch: 3, owners: {7: nobody, 150: B}, migrating: {100: A}, suspects: [A],
      masters: [A1]}
  A1: {last vote epoch: 2, epochs: {B: 8}, importing: {7: B}, failed: [B], replicas: {B: nobody}}
operators:
  first:
    may stop: on
    fair: true
    on error: retry
    retries: 5
    steps:
      - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
      - {step: 3, move keys: 7, from: A, to: B, replace: on, on no answer: skip, on error: continue}
      - {step: bad, to: A, send: "cluster setslot '16384' node B", on error: stop}
  second:
    wait for: first
    steps:
      - {step: meet, to: A, send: CLUSTER MEET B, wait for: 3}
      - {step: migrate, to: A, send: 'MIGRATE B "" 0 1000 KEYS foo'}
faults:
  - {crash: [A, B], at most: 2, between steps: [1, bad], restart: never, power loss: on}
  - {crash: any}
  - {cut: [[A, A1], B], both ways: off, heals: never, after step: 3}
  - {cut: any, before step: bad}
  - {pause: B}
  - {stop: second, before step: migrate}
  - {lose reply: any}
network: {heartbeats: ping and pong, streams: 2, heartbeats in flight: 2, messages in flight: 8}
servers:
  require full coverage: off
  allow replica migration: off
  persist keys: off
  partial-resync: false
  replica-validity-factor: 0
  prefer-hostnames: true
  node timeout ms: 2000
  blacklist ttl ms: for ever
  failure detection: on
  suspicions of live peers: 3
  elections: 2
max-delays: 1

check:
  always: [owned, one-owner]
  eventually always: [agreed]
  leads to: [{crashed: owned}]
  sometimes: [owner-changed]
expect:
  owned: violated
  one-owner: holds
  agreed: violated
  crashed leads to owned: holds
  owner-changed: reached
  valkey-8.0: {owned: holds, owner-changed: not reached}
