#!/bin/bash
# Upgrades one shard halfway, reshards ten keys into it, and fails over to its old node.
# Try Redis 8.8 and 7.4. Control: the same binary twice.
source "$(dirname "$0")/cluster.sh"
(($# == 2)) || fail "usage: $0 NEW_SERVER OLD_SERVER"

# promote REPLICA MASTER
promote() {
  wait_for link_status:up "$1" INFO replication
  local id
  id=$(call "$1" CLUSTER MYID)
  for port in $A $B $C $B1; do wait_for "$id [^ ]+ (myself,)?slave" $port CLUSTER NODES; done
  call "$1" CLUSTER FAILOVER
  wait_for link_status:up "$2" INFO replication
  for port in $A $B $C $B1; do wait_for "slave $id" $port CLUSTER NODES; done
}

create_cluster "$1" "$2" "$1"
start $B1 "$1"
{
  for port in $A $B $C; do call $B1 CLUSTER MEET 127.0.0.1 $port; done
  wait_for cluster_state:ok $B1 CLUSTER INFO
  call $B1 CLUSTER REPLICATE "$b_id"
  promote $B1 $B
  call $A MSET $(seq -f '{06S}%g v' 10)  # slot 0
  "$cli" --cluster reshard 127.0.0.1:$A --cluster-from "$a_id" \
    --cluster-to "$(call $B1 CLUSTER MYID)" --cluster-slots 1 --cluster-yes
  wait_for '^10$' $B1 DBSIZE
  promote $B $B1
} > /dev/null
grep -m1 CRITICAL "$directory/$B/log" || true
report 10 $A $B
