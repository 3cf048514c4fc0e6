# Shared by the scripts in this directory, which need only bash and the server's own binaries.
# They exit with status 1 if keys were lost, 0 if none were, and 2 if the experiment failed.
# The servers listen on loopback, on four ports from $PORT and on their cluster bus ports.
set -Eeuo pipefail

readonly A=${PORT:-21000}
readonly B=$((A + 1)) C=$((A + 2)) B1=$((A + 3))
directory=$(mktemp -d)
pids=()

stop() {
  kill "${pids[@]}" 2> /dev/null || true
  wait
  rm -rf "$directory"
}
fail() {
  echo "$*" >&2
  exit 2
}
trap stop EXIT
trap 'fail "failed: $BASH_COMMAND"' ERR

# call PORT COMMAND...: sends a command with the program in $cli; fails on an error reply.
call() { "$cli" -e -p "$@"; }

# wait_for PATTERN PORT COMMAND...: polls for up to a minute until the reply matches.
wait_for() {
  for _ in {1..600}; do
    [[ $(call "${@:2}" 2>&1 || true) =~ $1 ]] && return
    sleep 0.1
  done
  fail "port $2 does not reply '$1' to ${*:3}; if it is in use, set PORT"
}

# start PORT SERVER
start() {
  command -v "$2" > /dev/null && command -v "$cli" > /dev/null || fail "$2 or $cli not found"
  mkdir "$directory/$1"
  "$2" --bind 127.0.0.1 --port "$1" --dir "$directory/$1" --cluster-enabled yes --save '' \
    --repl-diskless-sync-delay 0 --logfile log &
  pids+=($!)
  wait_for "process_id:$![^0-9]" "$1" INFO server  # never another server on that port
}

# create_cluster SERVER_A SERVER_B SERVER_C: A owns slot 3300, that of the hash tag {b}.
create_cluster() {
  cli=${1%-server}-cli
  start $A "$1"
  start $B "$2"
  start $C "$3"
  "$cli" --cluster create 127.0.0.1:{$A,$B,$C} --cluster-yes > /dev/null
  for port in $A $B $C; do wait_for cluster_state:ok $port CLUSTER INFO; done
  a_id=$(call $A CLUSTER MYID)
  b_id=$(call $B CLUSTER MYID)
}

# report WRITTEN PORT...: counts the keys on these nodes and exits.
report() {
  local remaining=0 count
  for port in "${@:2}"; do
    count=$(call "$port" DBSIZE)
    remaining=$((remaining + count))
  done
  echo "$remaining of $1 keys remain"
  exit $((remaining < $1))
}
