# A real-time experiment with six ordinary servers, 60 trials per cell, and a SIGKILL at a random
# moment. Its cells add --crash, --keys and --dialect.
title: A reshard that stops at the first error
cluster: {masters: 3, replicas: 1}
operator: {migrate: 0-29, from: A, to: B, on-no-reply: stop}
servers: {node-timeout-ms: 1500, persist-keys: false, require-full-coverage: false}
timed-runs: {batch: 10, traffic: 0}
