# Reported as redis/redis#9526. One of two keys in a slot has migrated. A command on both fails with
# TRYAGAIN while they are on different nodes. redis-3.0 first replies with an unnecessary ASK.
title: Multi-key command on a partially migrated slot
description: During a migration, it is possible that no node holds all keys of a command.
dialect: [redis-3.0, redis-7.0, redis-7.2, valkey-8.0]

cluster:
  S: {epoch: 1, slots: [3300, anchor], keys: {3300: ["{b}2"]}}  # anchor: a slot that never migrates
  D: {epoch: 2, slots: [anchor], keys: {3300: ["{b}1"]}}

views:
  S: {migrating: {3300: D}}
  D: {importing: {3300: S}}

clients:
  max-redirects: 0
  sessions:
    c:
      map: {3300: S}
      program: ["MGET {b}1 {b}2"]

check:
  always: [bounded-redirects, linearizable]
  sometimes: [client-error]

expect:
  bounded-redirects: holds
  linearizable: holds
  client-error: reached
  redis-3.0: {bounded-redirects: violated}
