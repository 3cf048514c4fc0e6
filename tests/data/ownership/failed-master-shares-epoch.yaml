title: A master that shares its config epoch fails
dialect: redis-7.0
cluster:
  A: {id: 1fffffffffffffffffffffffffffffffffffffff, epoch: 2, slots: [1, anchor]}
  B: {id: 2fffffffffffffffffffffffffffffffffffffff, epoch: 2, slots: [anchor]}
  C: {id: 3fffffffffffffffffffffffffffffffffffffff, epoch: 3, slots: [anchor]}
  R1: {id: 4fffffffffffffffffffffffffffffffffffffff, replica-of: A}
faults:
  - {crash: A, restart: never}
max-delays: 1
check: {eventually-always: [slot-has-owner]}
expect: {slot-has-owner: violated}
