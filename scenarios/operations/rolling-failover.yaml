# A rolling update promotes the replica of one shard after another, so that it can restart the old
# masters. Here it starts at a random instant of a reshard. To see that it is safe afterwards, give
# `update` the key `wait-for: reshard`.
title: A failover of one shard after another during a reshard
description: The failovers stop the reshard, and can lose the keys of the slot that is moving.
dialect: redis-8
cluster: {masters: 3, replicas: 1}

operators:
  reshard: {tool: reshard 7.0, from: A, to: B, slots: 100}
  update:
    retries: unlimited
    steps:
      - {step: promote-A1, to: A1, send: CLUSTER FAILOVER}
      - {step: A-demoted, to: A, send: CLUSTER NODES, until: replica A}
      - {step: promote-B1, to: B1, send: CLUSTER FAILOVER}
      - {step: B-demoted, to: B, send: CLUSTER NODES, until: replica B}
      - {step: promote-C1, to: C1, send: CLUSTER FAILOVER}
      - {step: C-demoted, to: C, send: CLUSTER NODES, until: replica C}
