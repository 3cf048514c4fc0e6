# Shard A counts twice towards the quorum, because the other nodes last saw A1 as a master with a
# slot. C to F can still elect A2. On redis-3.0, two representatives of C to F cannot, so a search
# of the pruned cluster would report that no promotion is reachable.
title: An election that needs all bystander masters
dialect: [redis-3.0, redis-7.0, redis-7.2, redis-8, valkey-8.0, valkey-9]

cluster:
  A: {slots: [7, anchor]}
  C: {slots: [anchor]}
  D: {slots: [anchor]}
  E: {slots: [anchor]}
  F: {slots: [anchor]}
  A1: {replica-of: A, no-failover: true}
  A2: {replica-of: A}

views:
  A: {masters: [A1], owners: {7: A1}}
  A2: {masters: [A1], owners: {7: A1}}
  C: {masters: [A1], owners: {7: A1}}
  D: {masters: [A1], owners: {7: A1}}
  E: {masters: [A1], owners: {7: A1}}
  F: {masters: [A1], owners: {7: A1}}

network: {suppress-heartbeats: [A1]}

faults:
  - {crash: A, restart: never}

check:
  sometimes: [promoted]

expect: {promoted: reached}
