title: Sandbox
dialect: [redis-8]

cluster:
  A: {slots: [0-748, 749, 750-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}

operators:
  console:
    steps:
      - {step: console 1, to: A, send: SET foo 1, on-error: continue, on-no-reply: skip}

faults:
  - {crash: [C]}

max-delays: 0

check:
  always: [slot-has-owner, no-key-loss]
  eventually-always: [views-agree]

expect:
  slot-has-owner: holds
  no-key-loss: holds
  views-agree: holds
