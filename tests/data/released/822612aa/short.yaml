title: B crashes between steps 3 and 4
# A comment of the user.
cluster: {masters: 3, replicas: 1}
operator: {migrate: 7, from: A, to: B}
faults: [{crash: B, between-steps: [3, 4], restart: never}]
timed-runs: {traffic: 20}
max-delays: 0
expect: outage