# An example for docs/howto/own-procedure.md. Replace the masters with yours; --replicas adds the
# replicas.
title: Add a shard
dialect: valkey-9
cluster:
  A: {slots: [0-1364]}
  B: {slots: [1365-2730]}
  C: {slots: [2731-4095]}
  D: {slots: [4096-5460]}
  E: {slots: [5461-6826]}
  F: {slots: [6827-8191]}
  G: {slots: [8192-9556]}
  H: {slots: [9557-10922]}
  I: {slots: [10923-12287]}
  J: {slots: [12288-13652]}
  K: {slots: [13653-15018]}
  L: {slots: [15019-16383]}
  New: {}
operator: {tool: rebalance 8.0, use-empty-masters: true}  # valkey-cli 8.0 and later, six steps
servers: {allow-replica-migration: false}  # see finding 9
