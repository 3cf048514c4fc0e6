# A1 and A2 each win an election, and only A1 has the write. The Redis Cluster specification permits
# this loss: replication is asynchronous, and the last failover wins.
title: Two replicas of a restarted master are promoted
dialect: handover
cluster:
  A: {slots: [7, anchor], epoch: 1}
  B: {slots: [anchor], epoch: 2}
  C: {slots: [anchor], epoch: 3}
  A1: {replica-of: A}
  A2: {replica-of: A}
clients: {sessions: {c: {map: {7: A}, program: ["SET new{41432} 1"]}}}
faults: [{crash: A}]
max-delays: 1
