# Reported as Grokzen/redis-py-cluster#89. The slot is open and the key is on D. The client omits
# ASKING, so D redirects it back to S. This repeats until the client reaches its retry limit.
title: A client follows ASK without ASKING
description: Without ASKING, a client is in a redirection loop until the migration ends.
dialect: [redis-7.0, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [3300, anchor]}    # anchor: a slot that never migrates
  D: {epoch: 2, slots: [anchor], keys: {3300: ["{b}1"]}}

views:
  S: {migrating: {3300: D}}
  D: {importing: {3300: S}}

clients:
  max-redirects: 2
  sessions:
    c:
      policy: no-asking
      map: {3300: S}
      program: ["GET {b}1"]

check:
  always: [bounded-redirects, linearizable]
  sometimes: [client-error]

expect:
  bounded-redirects: violated
  linearizable: holds
  client-error: reached
