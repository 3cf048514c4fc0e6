"""Compares the predictions of `slotlab test` for reshard and fix with real servers.

Each server announces the port of a proxy, which injects the same fault at the same command as the
simulation. Both must end with the same violated properties.
"""

import contextlib
import itertools
import json
import re
import socket
import subprocess
import tempfile
import threading
import time

import pytest

import servers

KEYS = [key for key in (f"k{i}" for i in range(200_000)) if servers.key_slot(key) == 0][:3]
SCENARIO = """title: Three masters
description: The state after an interrupted reshard.
cluster:
  A: {slots: [0-5460], keys: {0: [%s]}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
""" % ", ".join(KEYS)

# B has one of the keys already.
OPEN = (
    SCENARIO.replace(KEYS[2] + "]", "]").replace("10922]}", "10922], keys: {0: [%s]}}" % KEYS[2])
    + "views: {A: {migrating: {0: B}}, B: {importing: {0: A}}}\n"
)

# (command prefix, fault): the fault is injected at the first matching command.
RESHARD_FAULTS = [
    ("CLUSTER SETSLOT 0 importing", "abort after"),
    ("CLUSTER SETSLOT 0 migrating", "abort after"),
    ("MIGRATE", "abort after"),
    ("CLUSTER SETSLOT 0 node", "abort after"),
    ("CLUSTER SETSLOT 0 node", "drop-reply"),
]


def read_reply(stream):
    """Reads one raw reply. Returns no bytes at the end of the stream."""
    line = stream.readline()
    if line[:1] == b"$" and line[1:2] != b"-":
        return line + stream.read(int(line[1:]) + 2)
    if line[:1] == b"*":
        return line + b"".join(read_reply(stream) for _ in range(int(line[1:])))
    return line


def restart(port):
    """Restarts a server, which keeps its data and closes all connections."""
    node = servers.Node(port)
    assert node("SAVE") == "OK"
    with contextlib.suppress(OSError):
        node("DEBUG", "RESTART")
    while socket.socket().connect_ex(("127.0.0.1", port)) != 0:
        time.sleep(0.02)


def pump(source, target):
    with contextlib.suppress(OSError):  # the opposite direction has closed
        while data := source.recv(65536):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)


class Proxy:
    """A proxy for all servers that logs the tool's commands and injects one fault."""

    def __init__(self):
        self.commands, self.lock, self.fault, self.process = [], threading.Lock(), None, None

    def open(self, port):
        """Starts forwarding to the server at `port` and returns the listening port."""
        listener = socket.create_server(("127.0.0.1", 0))

        def accept_loop():
            while True:
                client, _ = listener.accept()
                threading.Thread(target=self.serve, args=(client, port), daemon=True).start()

        threading.Thread(target=accept_loop, daemon=True).start()
        return listener.getsockname()[1]

    def serve(self, client, port):
        with client, socket.create_connection(("127.0.0.1", port)) as server:
            replies = server.makefile("rb")
            while data := client.recv(65536):
                args = data.split(b"\r\n")[2::2]
                if args[0] in (b"AUTH", b"SELECT"):  # a MIGRATE connection from another server
                    server.sendall(data)
                    threading.Thread(target=pump, args=(server, client), daemon=True).start()
                    return pump(client, server)
                with self.lock:
                    self.commands.append(" ".join(token.decode() for token in args[:4]))
                    prefix, action = self.fault or ("nothing", "")
                    hit = self.commands[-1].lower().startswith(prefix.lower())
                    if hit:
                        self.fault = None
                if hit and action.startswith("restart"):
                    return restart(port)
                server.sendall(data)
                reply = read_reply(replies)
                if hit and action == "abort after":
                    self.process.kill()
                if hit:
                    return None
                client.sendall(reply)
            return None


class Cluster(servers.Cluster):
    """Three masters behind a proxy."""

    def __init__(self, options):
        super().__init__(options, 3)
        self.proxy, self.addresses = Proxy(), {}  # the proxy's address, by server port

    def server_args(self, port):
        proxy_port = self.proxy.open(port)
        self.addresses[port] = f"127.0.0.1:{proxy_port}"
        debug = ["--enable-debug-command", "local"]
        return [
            "--cluster-announce-port",
            str(proxy_port),
            *([] if self.options.dialect.startswith("redis-6") else debug),
        ]

    def run_with(self, fault, *args):
        """Runs the tool and returns whether the fault was injected."""
        self.proxy.fault = fault
        self.proxy.process = subprocess.Popen(
            self.tool(*args),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        self.proxy.process.wait()
        return self.proxy.fault is None

    def open_half(self):
        """Creates the half-migrated slot of the OPEN scenario."""
        a, b = self.nodes[:2]
        for reply in (
            b("CLUSTER", "SETSLOT", 0, "IMPORTING", a.id),
            a("CLUSTER", "SETSLOT", 0, "MIGRATING", b.id),
            a("MIGRATE", "127.0.0.1", b.port, KEYS[2], 0, 5000),
        ):
            assert reply == "OK", reply

    def wait_for_gossip(self):
        """Waits until all nodes, restarted ones too, have exchanged heartbeats."""
        for node in self.nodes:
            node.streams = threading.local()  # forces a reconnect
        for _ in range(2):  # a heartbeat may cause an UPDATE or a new epoch
            start = time.time() * 1000
            assert servers.wait_until(
                lambda: all(
                    int(line[5]) > start
                    for node in self.nodes
                    for line in node.local_view().values()
                    if line[0] != node.id
                ),
                60,
            )

    def find_violations(self):
        """Returns the properties that are violated after gossip has converged."""
        self.wait_for_gossip()
        own = [node.local_view()[node.id] for node in self.nodes]
        owners = {
            next(
                (
                    id
                    for id, line in node.local_view().items()
                    if any(token.split("-")[0] == "0" for token in line[8:])
                ),
                None,
            )
            for node in self.nodes
        }
        # Redis 8 hides orphaned keys from COUNTKEYSINSLOT. All keys are in slot 0.
        keys = [
            sum(map(int, re.findall(r":keys=(\d+)", node("INFO", "keyspace"))))
            for node in self.nodes
        ]
        found = set()
        if any(token[0] == "[" for line in own for token in line[8:]):
            found.add("no-open-slots")
        if len(owners) > 1:
            found.add("views-agree")
        if any(int(count) and 0 not in node.claims() for count, node in zip(keys, self.nodes)):
            found.add("no-orphaned-keys")
        if not any(0 in node.claims() for node in self.nodes):
            found.add("slot-has-owner")
        if sum(map(int, keys)) < len(KEYS):
            found.add("no-key-loss")
        return found


def make_reshard_args(address, source, target):
    return [
        "reshard",
        address,
        "--cluster-from",
        source,
        "--cluster-to",
        target,
        "--cluster-slots",
        "1",
        "--cluster-yes",
    ]


def predict_violations(options, scenario, prefix, action, *args):
    """Returns the violated properties that `slotlab test` predicts."""

    def runs(*more):
        result = subprocess.run(
            [
                options.slotlab,
                "test",
                file.name,
                "--json",
                *more,
                "--dialect",
                options.dialect,
                "--",
                options.tool,
                "--cluster",
                *args,
            ],
            stdout=subprocess.PIPE,
            text=True,
            check=False,
        )
        return json.loads(result.stdout)

    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        file.write(scenario)
        file.flush()
        commands = [item["command"].lower() for item in runs("--faults", "0")["commands"]]
        number = next(
            n for n, text in zip(itertools.count(1), commands) if text.startswith(prefix.lower())
        )
        rerun = ["--rerun"] if args[0] == "fix" else []
        faults = (
            [action.replace("restart", "crash"), action]
            if action.startswith("restart")
            else [action]
        )
        (run,) = runs(*(f"--inject={number} {item}" for item in faults), *rerun)["runs"]
        return set(run["violated"])


@pytest.mark.parametrize(
    "prefix, action, tool",
    [
        *((*fault, "reshard") for fault in RESHARD_FAULTS),
        # B has closed the slot but keeps an orphaned key, which the next fix does not detect.
        ("CLUSTER SETSLOT 0 node", "abort after", "fix"),
        # B loads a key of an unassigned slot, claims it, and deletes the key when A's claim wins.
        ("CLUSTER SETSLOT 0 node", "restart B", "fix"),
    ],
)
def test_real_servers_match_the_prediction(live_options, prefix, action, tool):
    args = ["fix", "{A}"] if tool == "fix" else make_reshard_args("{A}", "{A.id}", "{B.id}")
    predicted = predict_violations(
        live_options, OPEN if tool == "fix" else SCENARIO, prefix, action, *args
    )
    with Cluster(live_options) as cluster:
        a, b = cluster.nodes[:2]
        for key in KEYS:
            assert a("SET", key, "here") == "OK"
        if tool == "fix":
            cluster.open_half()
            assert cluster.run_with((prefix, action), "fix", cluster.addresses[a.port])
            cluster.wait_for_gossip()
            cluster.run_with(None, "fix", cluster.addresses[a.port])
        else:
            assert cluster.run_with(
                (prefix, action), *make_reshard_args(cluster.addresses[a.port], a.id, b.id)
            )
        real = cluster.find_violations()
    assert real == predicted, f"model: {sorted(predicted)}, real servers: {sorted(real)}"
