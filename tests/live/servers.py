"""Starts clusters of real servers on loopback.

Uses only the standard library. Each server gets a free port and a temporary directory, and is
killed when its cluster is closed.
"""

import binascii
import contextlib
import fcntl
import functools
import itertools
import os
import pathlib
import re
import socket
import subprocess
import tempfile
import threading
import time

SLOTS = 16384
PORT_NUMBERS = itertools.count(os.getpid() * 997)


@functools.cache
def open_port_locks():
    """Returns the descriptor of a file whose byte N is locked by the process that uses port N."""
    path = pathlib.Path(tempfile.gettempdir(), f"slotlab-ports-{os.getuid()}")
    return os.open(path, os.O_WRONLY | os.O_CREAT | os.O_NOFOLLOW, 0o600)


def find_port():
    """Returns a free port whose bus port is free too. Both are below the ephemeral range.

    No other test process gets the port until this one exits: the nodes of a cluster keep
    connecting to the port of a stopped node, and would join the two clusters.
    """
    locks = open_port_locks()
    for number in itertools.islice(PORT_NUMBERS, 9000):
        port = 12000 + number % 9000  # evidence/standalone starts at 21000
        with contextlib.suppress(OSError):
            fcntl.lockf(locks, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
            for each in port, port + 10000:
                socket.create_server(("127.0.0.1", each)).close()
            return port
    raise RuntimeError("no free port between 12000 and 20999")


def key_slot(key):
    """Returns the slot of a key that has no hash tag."""
    return binascii.crc_hqx(key.encode(), 0) % SLOTS


def parse_slots(line):
    """Returns the owned slots, given the fields of a CLUSTER NODES line."""
    ranges = [token.split("-") for token in line[8:] if token[0] != "["]
    return {slot for bounds in ranges for slot in range(int(bounds[0]), int(bounds[-1]) + 1)}


def wait_until(condition, seconds=20):
    """Polls until the condition is true. Returns False on timeout."""
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            return False
        time.sleep(0.05)
    return True


class Node:
    """A client for a running server, with one connection per thread.

    Errors are returned as text that begins with '-'.
    """

    def __init__(self, port):
        self.port, self.address, self.streams = port, f"127.0.0.1:{port}", threading.local()
        self.id = self("CLUSTER", "MYID")

    def __call__(self, *args):
        if not hasattr(self.streams, "own"):
            connection = socket.create_connection(("127.0.0.1", self.port), timeout=120)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.streams.own = connection.makefile("rwb")
        args = [token if isinstance(token, bytes) else str(token).encode() for token in args]
        self.streams.own.write(b"*%d\r\n" % len(args))
        self.streams.own.write(b"".join(b"$%d\r\n%s\r\n" % (len(token), token) for token in args))
        self.streams.own.flush()
        return self.reply()

    def reply(self):
        line = self.streams.own.readline().decode().rstrip("\r\n")
        if not line:
            raise ConnectionError(f"{self.address} closed the connection")
        kind, rest = line[0], line[1:]
        if kind == "$":
            return None if rest == "-1" else self.streams.own.read(int(rest) + 2)[:-2].decode()
        if kind == "*":
            return [self.reply() for _ in range(int(rest))]
        return line if kind == "-" else rest

    def local_view(self):
        """Returns the local view: node ID -> fields of its CLUSTER NODES line."""
        return {line.split()[0]: line.split() for line in self("CLUSTER", "NODES").splitlines()}

    def info(self, name):
        """Returns a field of CLUSTER INFO."""
        return re.search(f"{name}:(\\w+)", self("CLUSTER", "INFO")).group(1)

    def claims(self):
        """Returns the slots that the node owns in its local view."""
        return parse_slots(self.local_view()[self.id])


class Cluster:
    """A context manager for a cluster whose masters share all slots.

    The first `replicas` masters have one replica each.
    """

    def __init__(self, options, masters, replicas=0):
        self.options, self.masters, self.replicas = options, masters, replicas
        self.nodes, self.cleanup = [], contextlib.ExitStack()

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self.nodes = [self.start(stack) for _ in range(self.masters)]
            self.run_checked("create", *(node.address for node in self.nodes), "--cluster-yes")
            self.settle()
            for master in self.nodes[: self.replicas]:
                replica = self.start(stack)
                self.run_checked(
                    "add-node",
                    replica.address,
                    master.address,
                    "--cluster-slave",
                    "--cluster-master-id",
                    master.id,
                )
                self.nodes.append(replica)
                self.settle()
            self.cleanup = stack.pop_all()
        return self

    def __exit__(self, *_):
        self.cleanup.close()

    def start(self, stack):
        """Starts a server on a free port; retries if another program takes it first."""
        for _ in range(10):
            directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
            if node := self.launch(stack, find_port(), directory):
                return node
        log = (directory / "log").read_text()
        raise SystemExit(f"{self.options.server} does not start:\n{log}")

    def launch(self, stack, port, directory):
        """Returns the node, with its `directory` and `process`, or None if it does not start."""
        log = directory / "log"
        log.write_text("")
        process = subprocess.Popen(
            [self.options.server, "--port", str(port), "--bind", "127.0.0.1", "--dir", directory,
             "--cluster-enabled", "yes", "--save", "", "--logfile", log, *self.server_args(port)])
        stack.callback(process.wait)
        stack.callback(process.kill)
        while process.poll() is None:
            if "ready to accept connections" in log.read_text().lower():
                node = Node(port)
                node.directory, node.process = directory, process
                return node
            time.sleep(0.05)
        return None

    def server_args(self, _port):
        """Returns extra server arguments. Subclasses may override it."""
        return []

    def tool(self, *args):
        """Returns a `redis-cli --cluster` command line."""
        return [self.options.tool, "--cluster", *map(str, args)]

    def run(self, *args):
        """Runs the tool and returns a description of the outcome."""
        result = subprocess.run(
            self.tool(*args),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        if "Please fix your cluster problems" in result.stdout:
            return "refused to start"
        failed = result.returncode or "[ERR]" in result.stdout
        return "failed" if failed else "succeeded"

    def run_checked(self, *args):
        if self.run(*args) != "succeeded":
            raise SystemExit("failed: " + " ".join(self.tool(*args)))

    def settle(self, seconds=60):
        """Waits until all nodes agree on slot owners and epochs, or the time runs out."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            views = [
                sorted((line[0], *line[6:]) for line in node.local_view().values())
                for node in self.nodes
            ]
            states = {node.info("cluster_state") for node in self.nodes}
            if all(view == views[0] for view in views) and states == {"ok"}:
                return
            time.sleep(0.1)
