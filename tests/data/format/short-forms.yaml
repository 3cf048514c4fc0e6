# A cluster by its size, the documented migration of a range, and the default properties.
title: Short forms
cluster: {masters: 3, replicas: 1, keys: {7: 2, 12182: [foo]}}
operator: {migrate: 0-99, from: A, to: B, batch: 5}
