# The real-time experiment of docs/internals/conformance.md, "Frequencies". Its cells add --crash,
# --keys and --dialect.
title: A reshard that stops at the first error
cluster: {masters: 3, replicas: 1}
operator: {migrate: 0-299, from: A, to: B, on-no-reply: stop}
servers: {node-timeout-ms: 1500, persist-keys: false, require-full-coverage: false}
timed-runs: {batch: 10}
