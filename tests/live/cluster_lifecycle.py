"""Takes five empty servers through the subcommands of `redis-cli --cluster`.

usage: cluster_lifecycle.py TOOL OUTPUT PORT...

Writes the exit status and the converged state after each subcommand to OUTPUT, as JSON.
"""

import json
import pathlib
import subprocess
import sys
import threading
import time

import servers


class Node(servers.Node):
    """A client that does not need a process ID, which model nodes lack."""

    def __init__(self, port):
        self.port, self.address, self.streams = port, f"127.0.0.1:{port}", threading.local()
        self.id = self("CLUSTER", "MYID")


TOOL, OUTPUT, *PORTS = sys.argv[1:]
NODES = A, B, C, D, E = [Node(int(port)) for port in PORTS]
NAMES = {node.id: name for node, name in zip(NODES, "ABCDE")}
ATOMIC = "--cluster-use-atomic-slot-migration"
results = []


def read_view(node):
    """Returns the master and the slots of each node that `node` lists."""
    return {
        NAMES.get(node_id, "handshake"): [NAMES.get(line[3]), *line[8:]]
        for node_id, line in node.local_view().items()
    }


def has_converged(members):
    views = [read_view(node) for node in members]
    return (
        all(view == views[0] and len(view) == len(members) for view in views)
        and all(node.info("cluster_state") == "ok" for node in members)
        and len({node.info("cluster_current_epoch") for node in members}) == 1
        and not any("master_link_status:down" in node("INFO", "replication") for node in members)
    )


def run(members, *args):
    command = [TOOL, "--cluster", *map(str, args), "--cluster-yes"]
    status = subprocess.run(command, stdin=subprocess.DEVNULL, check=False).returncode
    assert servers.wait_until(lambda: has_converged(members), 60), args
    time.sleep(0.3)  # the source deletes its keys after an atomic migration
    views = [read_view(node) for node in NODES]
    keys = [node("DBSIZE") for node in (A, B, C)]
    results.append({"command": args[0], "status": status, "views": views, "keys": keys})


def move_slots(*options):
    route = ["--cluster-from", A.id, "--cluster-to", B.id, "--cluster-slots", 20]
    run(NODES, "reshard", A.address, *route, *options)
    run(NODES, "rebalance", A.address, "--cluster-threshold", 0.1, *options)


run([A, B, C], "create", A.address, B.address, C.address)
for number in range(3):
    assert A("SET", f"{{06S}}{number}", "value") == "OK"  # slot 0
run([A, B, C, D], "add-node", D.address, A.address)
run(NODES, "add-node", E.address, A.address, "--cluster-slave", "--cluster-master-id", A.id)
move_slots()
usage = subprocess.run([TOOL, "--cluster", "help"], capture_output=True, text=True, check=False)
if ATOMIC in usage.stdout:
    move_slots(ATOMIC)
assert C("CLUSTER", "SETSLOT", 0, "IMPORTING", A.id) == "OK"
assert A("CLUSTER", "SETSLOT", 0, "MIGRATING", C.id) == "OK"
run(NODES, "fix", A.address)
run([A, B, C, D], "del-node", A.address, E.id)
run([A, B, C], "del-node", A.address, D.id)
pathlib.Path(OUTPUT).write_text(json.dumps(results), encoding="utf-8")
