# The fixed client of asking-forgotten.yaml. It pipelines ASKING with the command.
title: A client follows ASK with ASKING
description: With ASKING, the command succeeds after one redirection.
dialect: [redis-7.0, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [3300, anchor]}    # anchor: a slot that never migrates
  D: {epoch: 2, slots: [anchor], keys: {3300: ["{b}1"]}}

views:
  S: {migrating: {3300: D}}
  D: {importing: {3300: S}}

clients:
  max-redirects: 1
  sessions:
    c:
      map: {3300: S}
      program: ["GET {b}1"]

check:
  always: [bounded-redirects, linearizable, no-lost-writes]
  sometimes: [client-error]
  eventually-always: [clients-terminate]

expect:
  bounded-redirects: holds
  linearizable: holds
  no-lost-writes: holds
  client-error: unreachable
  clients-terminate: holds
