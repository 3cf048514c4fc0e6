"""Runs a command as two MPI ranks, on two hosts that are network namespaces joined by a veth pair.

usage: unshare --map-root-user --net --mount python3 two_hosts.py COMMAND...
The last line of standard error is the number of bytes that the first host has received.
"""

import json
import os
import subprocess
import sys

NETWORK = "10.77.0"
SETUP = f"""
mount -t tmpfs tmpfs /run
ip netns add second
ip link add wire type veth peer name wire netns second
ip address add {NETWORK}.1/24 dev wire
ip -n second address add {NETWORK}.2/24 dev wire
for device in lo wire; do ip link set $device up; ip -n second link set $device up; done
"""


def start_on_second_host(command):
    """Stands for ssh. Open MPI tells hosts apart by their names."""
    os.execvp("ip", ["ip", "netns", "exec", "second", "unshare", "--uts", "sh", "-c",
                     "hostname second; " + " ".join(command)])


def main():
    if sys.argv[1] == f"{NETWORK}.2":
        start_on_second_host(sys.argv[2:])
    subprocess.run(["sh", "-ec", SETUP], check=True)
    settings = {"plm_rsh_agent": f"{sys.executable} {os.path.abspath(__file__)}", "pml": "ob1",
                "btl": "tcp,self", "mpi_yield_when_idle": "1"}
    status = subprocess.call(
        ["mpirun", "--quiet", "--allow-run-as-root", "--bind-to", "none",
         "--host", f"{NETWORK}.1,{NETWORK}.2", *sys.argv[1:]],
        env=os.environ | {f"OMPI_MCA_{name}": value for name, value in settings.items()})
    (wire,) = json.loads(subprocess.check_output("ip -json -statistics link show wire".split()))
    print(wire["stats64"]["rx"]["bytes"], file=sys.stderr)
    return status


if __name__ == "__main__":
    sys.exit(main())
