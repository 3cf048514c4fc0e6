#!/bin/bash
# Moves a slot by the documented steps. Usage: move.sh SOURCE DESTINATION SLOT
set -e
r() { redis-cli -e -h "${1%:*}" -p "${1#*:}" "${@:2}"; }
source=$(r "$1" CLUSTER MYID)
destination=$(r "$2" CLUSTER MYID)
r "$2" CLUSTER SETSLOT "$3" IMPORTING "$source"
r "$1" CLUSTER SETSLOT "$3" MIGRATING "$destination"
while true; do
  keys=$(r "$1" CLUSTER GETKEYSINSLOT "$3" 100)
  [ -n "$keys" ] || break
  r "$1" MIGRATE "${2%:*}" "${2#*:}" "" 0 5000 REPLACE KEYS $keys
done
r "$2" CLUSTER SETSLOT "$3" NODE "$destination"
r "$1" CLUSTER SETSLOT "$3" NODE "$destination"
