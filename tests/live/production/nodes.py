"""Server processes, binary-safe pipelined connections and port-forwards, all on loopback."""

import binascii
import contextlib
import json
import os
import re
import select
import signal
import socket
import subprocess
import tempfile
import threading
import time

from servers import SLOTS, find_port

# A hash tag for each slot.
TAG = {binascii.crc_hqx(b"%d" % i, 0) % SLOTS: b"{%d}" % i for i in range(120000, -1, -1)}


class Error(str):
    """An error reply."""


def raw(value):
    return value if isinstance(value, bytes) else str(value).encode()


def slot_of(key):
    tag = re.match(rb"[^{]*\{([^}]*)\}", key, re.S)
    return binascii.crc_hqx(tag[1] if tag and tag[1] else key, 0) % SLOTS


def until(condition, seconds=90):
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            if condition():
                return
        time.sleep(0.2)
    raise AssertionError("timed out")


class Connection:
    def __init__(self, node):
        self.socket = socket.create_connection((node.lab.host, node.port), 90)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if node.lab.tls:
            self.socket = node.lab.tls.wrap_socket(self.socket)
        node.lab.cleanup.enter_context(self.socket)
        self.file = node.lab.cleanup.enter_context(self.socket.makefile("rb"))
        if node.password:
            self.many([("AUTH", node.password)])

    def read(self):
        line = self.file.readline()
        if not line:
            raise ConnectionError("closed")
        kind, rest = line[:1], line[1:-2]
        if kind == b"$":
            return None if rest == b"-1" else self.file.read(int(rest) + 2)[:-2]
        if kind == b"*":
            return [self.read() for _ in range(int(rest))]
        return Error(rest.decode("latin1")) if kind == b"-" else int(rest) if kind == b":" else rest

    def many(self, commands):
        parts = []
        for command in commands:
            parts.append(b"*%d\r\n" % len(command))
            parts += [b"$%d\r\n%s\r\n" % (len(arg), arg) for arg in map(raw, command)]
        self.socket.sendall(b"".join(parts))
        return [self.read() for _ in commands]


class Proxy:
    """A port-forward. Closes a connection when drop(request bytes) is true."""

    def __init__(self, lab, port, target):
        self.target = target
        self.drop = lambda request: False
        self.rewrite = lambda reply: reply
        self.listener = lab.cleanup.enter_context(socket.create_server(("127.0.0.1", port)))
        lab.cleanup.callback(self.listener.shutdown, socket.SHUT_RDWR)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self.listener.accept()
                threading.Thread(target=self.forward, args=[client], daemon=True).start()

    def forward(self, client):
        address = ("127.0.0.1", self.target)
        with contextlib.suppress(OSError), client, socket.create_connection(address) as server:
            for end in client, server:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                for end in select.select([client, server], [], [])[0]:
                    data = end.recv(65536)
                    if not data or (end is client and self.drop(data)):
                        return
                    if end is client:
                        server.sendall(data)
                    else:
                        client.sendall(self.rewrite(data))


class Node:
    """A server. With `nat`, it announces the port of a Proxy."""

    def __init__(self, lab, config=(), port=None, nat=False, own_bus=False):
        self.lab, self.password, self.dir = lab, lab.password, tempfile.mkdtemp(dir=lab.dir)
        self.port = self.public = port or find_port()
        self.bus = find_port() if own_bus else self.port + 10000
        lines = [f"bind {lab.host}", "cluster-enabled yes", "cluster-node-timeout 30000"]
        lines += ['save ""', "repl-diskless-sync-delay 0", "logfile log"]
        lines += ["port 0", f"tls-port {self.port}"] if lab.tls else [f"port {self.port}"]
        if own_bus:
            lines.append(f"cluster-port {self.bus}")
        if self.password:
            quoted = json.dumps(self.password)
            lines += [f"requirepass {quoted}", f"masterauth {quoted}"]
        if nat:
            self.public = find_port()
            self.proxy = Proxy(lab, self.public, self.port)
            lines.append(f"cluster-announce-port {self.public}")
            lines.append(f"cluster-announce-bus-port {self.bus}")
        with open(self.dir + "/conf", "w") as file:
            file.write("\n".join([*lines, *config, ""]))
        self.address = f"{lab.host}:{self.port}"
        self.start()

    def start(self, *options):
        command = [self.lab.options.server, "./conf", *options]
        self.process = subprocess.Popen(
            command, cwd=self.dir, stdout=subprocess.DEVNULL, start_new_session=True
        )
        self.lab.cleanup.callback(self.kill)
        until(self.connect)

    def connect(self):
        self.link = Connection(self)
        (reply,) = self.link.many([("CLUSTER", "MYID")])
        if not isinstance(reply, Error):  # LOADING
            self.id = reply.decode()
        return hasattr(self, "id")

    def kill(self):
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()

    def __call__(self, *args):
        return self.many([args])[0]

    def many(self, commands):
        replies = self.link.many(commands)
        for command, reply in zip(commands, replies):
            assert not isinstance(reply, Error), f"{command[:4]}: {reply}"
        return replies

    @contextlib.contextmanager
    def database(self, number):
        self("SELECT", number)
        yield
        self("SELECT", 0)

    def setslot(self, slot, action, other=None):
        self("CLUSTER", "SETSLOT", slot, action, *([other.id] if other else []))

    def text(self):
        until(lambda: b"\nloading:0" in self("INFO", "persistence"))
        return self("CLUSTER", "NODES").decode("latin1")

    def is_master(self):
        return self("ROLE")[0] == b"master"

    def count_keys(self):
        """Counts database 0, including the keys of other nodes' slots, which Redis 8 hides."""
        total = re.search(rb"db0:keys=(\d+)", self("INFO", "keyspace"))
        return int(total[1]) if total else 0

    def owners(self):
        """The id of each slot's owner in this node's view."""
        owners = [None] * SLOTS
        for line in map(str.split, self.text().splitlines()):
            for bounds in (token.split("-") for token in line[8:] if token[0] != "["):
                first, end = int(bounds[0]), int(bounds[-1]) + 1
                owners[first:end] = [line[0]] * (end - first)
        return owners
