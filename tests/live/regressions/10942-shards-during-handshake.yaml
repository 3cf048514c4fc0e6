title: CLUSTER SHARDS during a handshake (redis/redis#10942)

cluster:
  A: {slots: [0-16383]}

script:
  # No node has this address in the simulation.
  - {to: A, send: CLUSTER MEET 192.0.2.1 7000, on-error: continue}
  - {to: A, send: CLUSTER SHARDS}
