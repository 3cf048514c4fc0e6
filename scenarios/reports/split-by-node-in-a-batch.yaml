# A client with a correct slot map sends the commands of split-by-node-alternates.yaml as a batch,
# which routes each command to its owner. A pipeline would send all four to the owner of the first
# key, and two would receive MOVED.
title: Keys of two nodes sent as a batch
description: A batch needs no redirection if the client's slot map is correct.
dialect: redis-7.0

cluster:    # anchor: a slot that never migrates
  S: {epoch: 1, slots: [5061, anchor], keys: {5061: ["bar", "{bar}2"]}}
  D: {epoch: 2, slots: [3300, anchor], keys: {3300: ["b", "{b}2"]}}

clients:
  max-redirects: 0
  max-moved: 0
  sessions:
    c:
      map: {3300: D, 5061: S}
      program: [{batch: ["GET b", "GET bar", "GET {b}2", "GET {bar}2"]}]

check:
  always: [bounded-redirects, linearizable]
  eventually-always: [clients-terminate]

expect:
  bounded-redirects: holds
  linearizable: holds
  clients-terminate: holds
