title: t
cluster: {A: {}, B: {}}
rules:
  votes-spaced: true
  votes-rate-limited: false
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
