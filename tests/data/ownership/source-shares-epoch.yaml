title: The source shares its config epoch
dialect: redis-7.0
cluster:
  A: {id: cfffffffffffffffffffffffffffffffffffffff, epoch: 2, slots: [anchor]}
  B: {id: 1fffffffffffffffffffffffffffffffffffffff, epoch: 2, slots: [7, anchor]}
operators:
  op0:
    fair: true
    steps:
      - {step: 1, to: A, send: CLUSTER SETSLOT 7 IMPORTING B}
      - {step: 2, to: B, send: CLUSTER SETSLOT 7 MIGRATING A}
      - {step: 3, to: A, send: CLUSTER SETSLOT 7 NODE A}
      - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE A}
check: {eventually-always: [slot-has-owner]}
expect: {slot-has-owner: violated}
