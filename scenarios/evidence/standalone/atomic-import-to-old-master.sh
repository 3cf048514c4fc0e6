#!/bin/bash
# Migrates a slot with one key of each type by CLUSTER MIGRATION IMPORT.
# Try Redis 8.8 and 8.6. Control: the same binary twice.
source "$(dirname "$0")/cluster.sh"
(($# == 2)) || fail "usage: $0 SOURCE_SERVER DESTINATION_SERVER"

create_cluster "$1" "$2" "$2"
{
  call $A SET '{b}string' v
  call $A HSET '{b}hash' f v
  call $A RPUSH '{b}list' v
  call $A SADD '{b}set' v
  call $A ZADD '{b}zset' 1 v
  call $A XADD '{b}stream' '*' f v
} > /dev/null
task=$(call $B CLUSTER MIGRATION IMPORT 3300 3300)
for port in $A $B; do wait_for completed $port CLUSTER MIGRATION STATUS ID "$task"; done
echo "both nodes report the migration as completed"
grep -m1 CRITICAL "$directory/$B/log" || true
report 6 $A $B
