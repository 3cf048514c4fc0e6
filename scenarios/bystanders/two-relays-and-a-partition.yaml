# Either of two bystanders can relay updates between A and B, and one link may be partitioned
# permanently. With one bystander pruned, the partition could block the only relay and cause a
# spurious violation.
title: Two relaying bystanders and one partition
description: Each permanent fault with the target `any` requires one more bystander.
dialect: redis-7.0
cluster:
  A: {epoch: 3, slots: [anchor]}    # anchor: a slot that never migrates
  B: {epoch: 5, slots: [7, anchor]}
  C: {epoch: 2, slots: [anchor]}
  D: {epoch: 1, slots: [anchor]}
views:
  A: {owners: {7: A}, epochs: {B: 4}}
faults:
  - {partition: any, heals: never}
network: {suppress-heartbeats: [[A, B], [B, A]]}
servers: {failure-detection: false}  # keeps the search exhaustive

check:
  eventually-always: [views-agree]
expect: {views-agree: holds}
