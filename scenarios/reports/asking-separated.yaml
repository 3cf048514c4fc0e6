# Reported as redis/lettuce#1218. Two sessions share a connection and send ASKING and the command
# separately. A command of the second session arrives in between and consumes the ASKING flag, so
# the intended command is redirected back to the source.
title: Another session's command consumes ASKING
description: On a shared connection, ASKING and its command must be sent together.
dialect: [redis-7.0, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [3300, anchor]}    # anchor: a slot that never migrates
  D: {epoch: 2, slots: [anchor], keys: {3300: ["{b}1"]}}

views:
  S: {migrating: {3300: D}}
  D: {importing: {3300: S}}

clients:
  shared-connection: true
  max-redirects: 2
  sessions:
    c:
      policy: unpipelined-asking
      map: {3300: S}
      program: ["GET {b}1"]
    d:
      policy: unpipelined-asking
      map: {3300: D}
      program: ["GET {b}1"]

check:
  always: [bounded-redirects, linearizable]

expect:
  bounded-redirects: violated
  linearizable: holds
