# A reshard was interrupted with most of the slot's keys still on S. redis-cli --cluster fix has
# reassigned the slot to S and sent BUMPEPOCH, which these versions do not broadcast. The reshard is
# restarted before D learns the new epoch, so D considers its own epoch the highest and completes
# the import without a bump. S's next heartbeat, or an UPDATE from a third node, makes D release the
# slot and delete its keys. Step 5 then makes S release the slot too.
# Safe alternative: reshard-after-fix-and-a-pause.yaml.
title: Reshard immediately after redis-cli --cluster fix
description: After --cluster fix, let the new epoch propagate before the next migration.
dialect: [redis-7.0, redis-7.2, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [12182, anchor], keys: {12182: [foo]}}  # anchor: a slot that never migrates
  D: {epoch: 3, slots: [anchor]}
  O: {epoch: 2, slots: [anchor]}

operator:
  fair: true
  steps:
    - {step: end of fix, to: S, send: CLUSTER BUMPEPOCH}
    - {step: 1, to: D, send: CLUSTER SETSLOT 12182 IMPORTING S}
    - {step: 2, to: S, send: CLUSTER SETSLOT 12182 MIGRATING D}
    - {step: 3, migrate-keys: 12182, from: S, to: D}
    - {step: 4, to: D, send: CLUSTER SETSLOT 12182 NODE D}
    - {step: 5, to: S, send: CLUSTER SETSLOT 12182 NODE D}

check:
  always: [no-key-loss]
  eventually-always: [views-agree]

expect:
  no-key-loss: violated
  views-agree: violated
