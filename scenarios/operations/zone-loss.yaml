# Each of three zones has one master and the replica of another, so the cluster survives the loss
# of any zone. The slot that is moving often does not. `A+B1` fails both nodes at one instant, and
# the list makes it any one of the zones.
title: The loss of a zone during a reshard
description: A master and the replica of another shard fail together while 100 slots move.
dialect: redis-8
cluster: {masters: 3, replicas: 1}
operator: {tool: reshard 7.0, from: A, to: B, slots: 100}
faults: [{crash: [A+B1, B+C1, C+A1], restart: never}]
