title: t
dialect: redis-8
cluster: {masters: 3, keys: {3300: 0}}
operator:
  steps:
  - {step: 1, to: A, send: SET b 1}
  - {step: 2, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
  - {step: 3, to: B, send: CLUSTER SETSLOT 3300 NODE B}
# A stated client replaces the default one, whose write this procedure loses.
clients: {sessions: {c: {program: [GET foo]}}}
