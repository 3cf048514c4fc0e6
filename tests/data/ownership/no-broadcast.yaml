title: The destination does not broadcast its claim
dialect: redis-6.0
cluster:
  A: {id: 1fffffffffffffffffffffffffffffffffffffff, epoch: 1, slots: [anchor]}
  B: {id: 2fffffffffffffffffffffffffffffffffffffff, epoch: 2, slots: [7, anchor]}
  C: {id: 3fffffffffffffffffffffffffffffffffffffff, epoch: 3, slots: [anchor]}
  R1: {id: 4fffffffffffffffffffffffffffffffffffffff, replica-of: C}
operators:
  op0:
    fair: true
    steps:
      - {step: 1, to: C, send: CLUSTER SETSLOT 7 IMPORTING B}
      - {step: 2, to: B, send: CLUSTER SETSLOT 7 MIGRATING C}
      - {step: 3, to: C, send: CLUSTER SETSLOT 7 NODE C}
      - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE C}
faults:
  - {crash: C, restart: never}
max-delays: 0
check: {eventually-always: [slot-has-owner]}
expect: {slot-has-owner: violated}
