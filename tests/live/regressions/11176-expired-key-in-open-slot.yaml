title: GET of an expired key in a migrating slot (redis/redis#11176)

cluster:
  A: {slots: [0-8191]}
  A1: {replica-of: A}
  B: {slots: [8192-16383]}

script:
  - {to: A, send: DEBUG SET-ACTIVE-EXPIRE 0}
  - {to: A, send: SET b 1 PX 100}
  - {migrate: 3300, to: B, last-step: 2}
  - {after: 200ms, to: A, send: GET b, assert: begins with ASK}
