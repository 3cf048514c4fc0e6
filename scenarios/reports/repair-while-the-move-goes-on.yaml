# Reported as valkey-io/valkey#1532: no process crashed, and the only copy of a key was gone. fix
# looks at one node after the other and plans from that. Here a move goes on while it looks: it
# reads that S owns the slot and has its key, then that D has the key, and gives the slot back to
# S with a new epoch. D hears of it and deletes what was the only copy by then. The slot itself
# can lose its owner as well. half-finished-import-then-repair.yaml loses nothing, but has only
# one key. With keys at both ends, fix can delete keys on an idle cluster (docs/findings.md).
title: A repair while the move goes on
teaches: fix must not run beside a procedure that is still being carried out.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [3300, home], keys: {3300: ["{b}1"]}}
  D: {epoch: 2, slots: [home]}

operators:
  mover:
    steps:
      - {step: 1, to: D, send: CLUSTER SETSLOT 3300 IMPORTING S}
      - {step: 2, to: S, send: CLUSTER SETSLOT 3300 MIGRATING D}
      - {step: 3, to: S, send: 'MIGRATE D "" 0 60000 KEYS {b}1'}
      - {step: 4, to: D, send: CLUSTER SETSLOT 3300 NODE D}
  fixer: {tool: fix 7.0, slot: 3300}

check:
  always: [keys-kept, owned]
  sometimes: [procedure-done]

expect:
  keys-kept: violated
  owned: violated
  procedure-done: reached
