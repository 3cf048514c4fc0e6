title: A delay during a failover
dialect: redis-7.0
cluster:
  A: {id: 1fffffffffffffffffffffffffffffffffffffff, epoch: 1, slots: [7, anchor]}
  B: {id: 2fffffffffffffffffffffffffffffffffffffff, epoch: 2, slots: [anchor]}
  C: {id: 3fffffffffffffffffffffffffffffffffffffff, epoch: 3, slots: [anchor]}
  R1: {id: 4fffffffffffffffffffffffffffffffffffffff, replica-of: C}
operators:
  op0:
    fair: true
    steps:
      - {step: 1, to: C, send: CLUSTER SETSLOT 7 IMPORTING A}
      - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING C}
      - {step: 3, to: C, send: CLUSTER SETSLOT 7 NODE C}
      - {step: 4, to: A, send: CLUSTER SETSLOT 7 NODE C}
faults:
  - {crash: C, restart: never}
max-delays: 1
check: {eventually-always: [slot-has-owner]}
expect: {slot-has-owner: violated}
