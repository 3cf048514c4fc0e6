title: A master with a healthy replica fails permanently
description: An exhausted election bound must not be reported as a liveness violation.
dialect: redis-7.2

cluster:
  A: {slots: [7, anchor]}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}

servers: {failure-detection: true}

faults:
  - {crash: A, restart: never}

check:
  eventually-always: [slot-has-owner]

expect: {slot-has-owner: holds}
