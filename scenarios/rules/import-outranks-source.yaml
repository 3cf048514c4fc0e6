# A proposed fix for findings/two-reshards-at-once.yaml.
# See docs/campaign.md.
title: The source of an import has a greater epoch than its destination knows
description: The destination can bump its epoch again instead of releasing the slot.
dialect: [redis-8, redis-8+import-outranks-source]    # +rule: with that rule

cluster:
  S: {epoch: 1, slots: [8, anchor]}    # anchor: a slot that never migrates
  D: {epoch: 2, slots: [12182, anchor], keys: {12182: [foo]}}
  O: {epoch: 3, slots: [anchor]}

operators:
  one:
    fair: true
    steps:
      - {step: first 1, to: D, send: CLUSTER SETSLOT 8 IMPORTING S}
      - {step: first 2, to: S, send: CLUSTER SETSLOT 8 MIGRATING D}
      - {step: first 4, to: D, send: CLUSTER SETSLOT 8 NODE D}
      - {step: first 5, to: S, send: CLUSTER SETSLOT 8 NODE D}
  two:
    fair: true
    steps:
      - {step: second 1, to: O, send: CLUSTER SETSLOT 12182 IMPORTING D}
      - {step: second 2, to: D, send: CLUSTER SETSLOT 12182 MIGRATING O}
      - {step: second 3, migrate-keys: 12182, from: D, to: O}
      - {step: second 4, to: O, send: CLUSTER SETSLOT 12182 NODE O}
      - {step: second 5, to: D, send: CLUSTER SETSLOT 12182 NODE O}

max-delays: 1

check:
  always: [no-key-loss]

expect:
  no-key-loss: violated
  redis-8+import-outranks-source: {no-key-loss: holds}
