"""slotlab-resume finishes the slot moves that an interrupted reshard has left in a real cluster.

It is the only part of Slotlab that connects to one, and it uses nothing of the rest. It needs
Python 3.8, redis-py 4.1, and Redis 6.2 or Valkey. It identifies nodes by their IDs.

To review it, read steps.py and keys.py, which have every command that changes the cluster, except
for the transaction with which hidden_keys.py looks at a slot. Two rules keep the data safe. A
master deletes its keys when it loses a slot, so Handover checks that the source has none. And a key
is deleted only while it is unchanged since its value was saved.

  main, options          the command line
  repair                 one run, and its exit status
  inspection             collects the nodes' replies in a Snapshot
  moves, plan            pure functions that find the moves, their obstacles and their steps
  former_masters         finds the replaced destinations that can undo their failover
  transfer               finds the port for MIGRATE, and the keys that a destination cannot read
  steps, keys            execute the plan
  backup                 the files of saved keys
  verification           decides whether the repair is complete
  dead_masters           advice for a shard whose master is down
  stray_keys             finds keys outside a master's slots, with advice
  hidden_keys            reads the keys that Redis hides
  cluster, views         connections, and the replies as values
  report, text           output
"""
