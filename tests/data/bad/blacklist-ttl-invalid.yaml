title: A bad file
description: Invalid input for the loader tests.
cluster:
  A: {slots: [7, anchor]}
servers: {blacklist-ttl-ms: never}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
