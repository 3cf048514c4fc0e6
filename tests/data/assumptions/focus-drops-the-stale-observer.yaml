title: A replica is the stale observer
teaches: A replica that never takes over can still take a slot from its owner, by an UPDATE.
dialect: [redis-8, valkey-9]

cluster:
  A1: {epoch: 5, slots: [home]}
  A: {replica of: A1}
  B: {epoch: 4, slots: [7, home]}
  C: {epoch: 3, slots: [home]}
  C1: {replica of: C}

views:
  B: {masters: [A], replicas: {A1: A}, epochs: {A: 1, A1: 1}}
  C: {masters: [A], replicas: {A1: A}, epochs: {A: 1, A1: 1, B: 2}, owners: {7: A}}
  C1: {masters: [A], replicas: {A1: A}, epochs: {A: 1, A1: 1, B: 2}, owners: {7: A}}

network: {silent: [[A, C]]}

check:
  always: [owned]

expect: {owned: violated}
