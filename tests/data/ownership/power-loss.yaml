title: The destination loses power
dialect: redis-7.0
cluster:
  A: {id: 1fffffffffffffffffffffffffffffffffffffff, epoch: 1, slots: [7, anchor]}
  B: {id: 2fffffffffffffffffffffffffffffffffffffff, epoch: 2, slots: [anchor]}
operators:
  op0:
    fair: true
    steps:
      - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
      - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
      - {step: 3, to: B, send: CLUSTER SETSLOT 7 NODE B}
      - {step: 4, to: A, send: CLUSTER SETSLOT 7 NODE B}
faults:
  - {crash: B, power-loss: true}
check: {eventually-always: [slot-has-owner]}
expect: {slot-has-owner: violated}
