title: A replica with a stale view
description: An UPDATE from a replica that is never promoted can make an owner release its slot.
dialect: [redis-8, valkey-9]

cluster:
  A1: {epoch: 5, slots: [anchor]}
  A: {replica-of: A1}
  B: {epoch: 4, slots: [7, anchor]}
  C: {epoch: 3, slots: [anchor]}
  C1: {replica-of: C}

views:
  B: {masters: [A], replicas: {A1: A}, epochs: {A: 1, A1: 1}}
  C: {masters: [A], replicas: {A1: A}, epochs: {A: 1, A1: 1, B: 2}, owners: {7: A}}
  C1: {masters: [A], replicas: {A1: A}, epochs: {A: 1, A1: 1, B: 2}, owners: {7: A}}

network: {suppress-heartbeats: [[A, C]]}

check:
  always: [slot-has-owner]

expect: {slot-has-owner: violated}
