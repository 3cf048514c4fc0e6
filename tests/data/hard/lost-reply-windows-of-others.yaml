title: Dropped replies in the step windows of another operator
description: Regression test. The checker must finish without an internal error.
dialect: redis-7.0
cluster: {A: {slots: [7, anchor]}, B: {slots: [3300, anchor]}}
operators:
  first:
    steps:
      - {step: 1, to: A, send: CLUSTER BUMPEPOCH}
      - {step: 2, to: B, send: CLUSTER BUMPEPOCH}
  second:
    steps:
      - {step: 3, to: B, send: CLUSTER BUMPEPOCH}
clients:
  sessions:
    c: {map: {3300: B}, program: ["SET {b}1 x", "GET {b}1"]}
faults:
  - {drop-reply: clients, between-steps: [1, 2]}
  - {drop-reply: second, after-step: 2}
  - {drop-reply: any, before-step: 3}
check: {always: [slot-has-owner, no-lost-writes]}
expect: {slot-has-owner: holds, no-lost-writes: holds}
