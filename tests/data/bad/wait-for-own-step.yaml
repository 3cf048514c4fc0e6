title: Operator waits for its own step
description: Nothing.
cluster: {A: {slots: [7]}}
operators:
  one: {steps: [{step: 1, to: A, send: CLUSTER INFO}]}
  two:
    steps:
      - {step: 2, to: A, send: CLUSTER INFO}
      - {step: 3, to: A, send: CLUSTER INFO, wait-for: 2}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
