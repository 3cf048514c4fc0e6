name: repair
title: Repair
intro: |
  Someone stopped halfway through a move. As with real servers, you cannot see inside the nodes.

  `CLUSTER NODES` shows a node's view; send it to each. In the line marked `myself`, `[7->-B]` means
  "migrating slot 7 to B", and `[7-<-A]` means "importing it from A". `CLUSTER GETKEYSINSLOT 7 10`
  lists up to 10 keys that a node has in slot 7.

  Finish the move with `MIGRATE` *node key* `0 5000` and `CLUSTER SETSLOT` *slot* `NODE` *node*, and
  let the cluster settle.
lesson: |
  A slot is open only in the views of its source and its destination, so you must ask every master.
  Move the remaining keys first: a source that loses the slot deletes the keys that it still has.
guide: true
hide: [state]
commands:
  - MIGRATE <node> <key> 0 <timeout>
  - MIGRATE <node> <key> 0 <timeout> KEYS ...
  - CLUSTER SETSLOT ...
slot: 11879
scenario: |
  dialect: redis-7.0
  servers: {persist-keys: true}
  cluster:
    A: {slots: [0-5460], keys: {11879: [eve]}}
    B: {slots: [5461-10922]}
    C: {slots: [10923-11878, 11879, 11880-16383], keys: {11879: ["{eve}:cart"]}}
  views:
    A: {importing: {11879: C}}
    C: {migrating: {11879: A}}
goals:
  - {text: Bring the slot's keys together on one node, state: "A.key({eve}:cart) or C.key(eve)"}
  - text: Close the slot, with all nodes agreed and all keys served
    state: no-open-slots and views-agree and no-orphaned-keys and no-key-loss
mistakes:
  - text: A key is lost. A master deletes the keys of a slot that another master wins.
    state: not no-key-loss
moves:
  - C> MIGRATE A {eve}:cart 0 5000
  - A> CLUSTER SETSLOT 11879 NODE A
  - C> CLUSTER SETSLOT 11879 NODE A
  - settle
solution:
  - A> CLUSTER NODES
  - C> CLUSTER GETKEYSINSLOT 11879 10
  - C> MIGRATE A {eve}:cart 0 5000
  - A> CLUSTER SETSLOT 11879 NODE A
  - C> CLUSTER SETSLOT 11879 NODE A
  - settle
