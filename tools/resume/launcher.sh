#!/bin/sh
# slotlab-resume. The rest of this file is a zip archive of its source, which `python3 FILE` runs.
# The first Python on PATH often does not see the distribution's redis-py, so both are tried.
for python in python3 /usr/bin/python3; do
  (cd / && "$python" -c 'import redis.crc') 2>/dev/null && exec "$python" "$0" "$@"
done
command -v python3 >/dev/null && exec python3 "$0" "$@"
echo "slotlab-resume needs Python 3.8 and redis-py. On Debian: sudo apt install python3-redis" >&2
exit 2
