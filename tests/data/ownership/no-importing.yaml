title: The destination is not importing
dialect: redis-7.0
cluster:
  A: {id: 1fffffffffffffffffffffffffffffffffffffff, epoch: 2, slots: [7, anchor]}
  B: {id: 2fffffffffffffffffffffffffffffffffffffff, epoch: 1, slots: [anchor]}
operators:
  op0:
    fair: true
    steps:
      - {step: 1, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
      - {step: 2, to: B, send: CLUSTER SETSLOT 7 NODE B}
      - {step: 3, to: A, send: CLUSTER SETSLOT 7 NODE B}
check: {eventually-always: [slot-has-owner]}
expect: {slot-has-owner: violated}
