title: A replica that is never promoted automatically
cluster:
  A: {slots: [7, anchor]}
  A1: {replica-of: A, no-failover: true}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
