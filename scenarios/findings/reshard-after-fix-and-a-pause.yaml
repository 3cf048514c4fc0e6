# Same as reshard-after-fix.yaml, but the operator first polls D until it reports S's new epoch.
title: Reshard after redis-cli --cluster fix, once the epoch has propagated
description: The reshard is safe once the destination knows the source's new epoch.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [12182, anchor], keys: {12182: [foo]}}  # anchor: a slot that never migrates
  D: {epoch: 3, slots: [anchor]}
  O: {epoch: 2, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: end of fix, to: S, send: CLUSTER BUMPEPOCH}
    - {step: wait, to: D, send: CLUSTER INFO, until: contains current_epoch:4, retries: unlimited}
    - {step: 1, to: D, send: CLUSTER SETSLOT 12182 IMPORTING S}
    - {step: 2, to: S, send: CLUSTER SETSLOT 12182 MIGRATING D}
    - {step: 3, migrate-keys: 12182, from: S, to: D}
    - {step: 4, to: D, send: CLUSTER SETSLOT 12182 NODE D}
    - {step: 5, to: S, send: CLUSTER SETSLOT 12182 NODE D}

network: {streams: 1}  # keeps the search exhaustive

check:
  always: [no-key-loss]
  eventually-always: [views-agree]

expect:
  no-key-loss: holds
  views-agree: holds
