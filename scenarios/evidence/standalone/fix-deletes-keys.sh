#!/bin/bash
# Moves 150 of a slot's 200 keys and runs --cluster fix, with no client and no fault. The loss is a
# race, which the tool often loses on Redis 8.6, 8.8 and Valkey 9. Control: MOVED = 50.
source "$(dirname "$0")/cluster.sh"
(($# == 1 || $# == 2)) || fail "usage: $0 SERVER [MOVED]"

create_cluster "$1" "$1" "$1"
{
  call $A MSET $(seq -f '{b}%g v' 200)
  call $B CLUSTER SETSLOT 3300 IMPORTING "$a_id"
  call $A CLUSTER SETSLOT 3300 MIGRATING "$b_id"
  call $A MIGRATE 127.0.0.1 $B '' 0 5000 KEYS $(seq -f '{b}%g' "${2:-150}")
  status=0
  "$cli" --cluster fix 127.0.0.1:$A || status=$?
} > /dev/null
echo "fix exited with status $status"
report 200 $A $B
