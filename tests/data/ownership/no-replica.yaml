title: A master without a replica fails
dialect: redis-7.0
cluster:
  A: {id: 1fffffffffffffffffffffffffffffffffffffff, epoch: 1, slots: [1, anchor]}
  B: {id: 2fffffffffffffffffffffffffffffffffffffff, epoch: 2, slots: [anchor]}
  C: {id: 3fffffffffffffffffffffffffffffffffffffff, epoch: 3, slots: [anchor]}
faults:
  - {crash: A, restart: never}
check: {eventually-always: [slot-has-owner]}
expect: {slot-has-owner: violated}
