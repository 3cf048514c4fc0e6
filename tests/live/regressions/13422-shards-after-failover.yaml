title: CLUSTER SHARDS after a failover (redis/redis#13422)

cluster:
  A: {slots: [0-5460]}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  A1: {replica-of: A}

servers: {node-timeout-ms: 3000}

script:
  - {crash: A}
