title: A master dies and has a healthy replica
teaches: A search bound must not be reported as a failover that never happens.
dialect: redis-7.2

cluster:
  A: {slots: [7, home]}
  B: {slots: [home]}
  C: {slots: [home]}
  A1: {replica of: A}

servers: {failure detection: on}

faults:
  - {crash: A, restart: never}

check:
  eventually always: [owned]

expect: {owned: holds}
