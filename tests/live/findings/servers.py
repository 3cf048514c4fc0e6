"""Starts clusters of real servers on loopback and runs reproductions against them.

Uses only the standard library. Each server gets a free port and a temporary directory, and is
killed when its cluster is closed.
"""

import argparse
import binascii
import concurrent.futures
import contextlib
import os
import pathlib
import random
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time

SLOTS = 16384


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

    def __init__(self, port, tls=None, password=None):
        self.tls, self.password = tls, password  # an ssl.SSLContext
        self.port, self.address, self.streams = port, f"127.0.0.1:{port}", threading.local()
        self.id = self("CLUSTER", "MYID")
        self.process = int(re.search(r"process_id:(\d+)", self("INFO", "server")).group(1))

    def __call__(self, *args):
        if not hasattr(self.streams, "own"):
            connection = socket.create_connection(("127.0.0.1", self.port), timeout=120)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if self.tls:
                connection = self.tls.wrap_socket(connection)
            self.streams.own = connection.makefile("rwb")
            if self.password:
                assert self("AUTH", self.password) == "OK"
        args = [str(token).encode() for token in args]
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

    def signal(self, number):
        """Sends a signal to the server process."""
        os.kill(self.process, number)

    def local_view(self):
        """Returns the local view: node ID -> fields of its CLUSTER NODES line."""
        return {line.split()[0]: line.split() for line in self("CLUSTER", "NODES").splitlines()}

    def info(self, name):
        """Returns a field of CLUSTER INFO."""
        return re.search(f"{name}:(\\w+)", self("CLUSTER", "INFO")).group(1)

    def claims(self):
        """Returns the slots that the node owns in its local view."""
        return parse_slots(self.local_view()[self.id])

    def fill(self, slots):
        """Puts one key into each of the lowest `slots` slots of the node, and returns the keys."""
        empty, keys, number = set(sorted(self.claims())[:slots]), [], 0
        while empty:
            number += 1
            key = f"key{number}"
            if key_slot(key) in empty:
                empty.remove(key_slot(key))
                keys.append(key)
                assert self("SET", key, "here") == "OK"
        return keys


class Probe(threading.Thread):
    """Sends a command ten times per second and records the maximum latency in seconds."""

    def __init__(self, node, *args):
        super().__init__(daemon=True)
        self.node, self.args, self.max_latency, self.done = node, args, 0, False
        self.start()

    def run(self):
        while not self.done:
            start = time.monotonic()
            self.node(*self.args)
            self.max_latency = max(self.max_latency, time.monotonic() - start)
            time.sleep(0.1)

    def end(self):
        self.done = True
        self.join()
        return self.max_latency


def migrate_keys(source, target, slot, keys):
    """Opens a slot and migrates its keys (steps 1 to 3 of the manual)."""
    for node, args in ((target, ("IMPORTING", source.id)), (source, ("MIGRATING", target.id))):
        assert node("CLUSTER", "SETSLOT", slot, *args) == "OK"
    assert source("MIGRATE", "127.0.0.1", target.port, "", 0, 5000, "KEYS", *keys) == "OK"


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
        """Starts a server on a random port; retries if that port or its bus port is taken."""
        for _ in range(10):
            port = random.randrange(10000, 22000)  # the bus port stays below the ephemeral range
            log = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()), "log")
            log.touch()
            process = subprocess.Popen(
                [
                    self.options.server,
                    "--port",
                    str(port),
                    "--bind",
                    "127.0.0.1",
                    "--dir",
                    log.parent,
                    "--cluster-enabled",
                    "yes",
                    "--save",
                    "",
                    "--logfile",
                    log,
                    *self.server_args(port),
                ]
            )
            stack.callback(process.wait)
            stack.callback(process.kill)
            while process.poll() is None:
                if "ready to accept connections" in log.read_text().lower():
                    return self.connect(port)
                time.sleep(0.05)
        raise SystemExit(f"{self.options.server} does not start:\n{log.read_text()}")

    def connect(self, port):
        """Returns a client for a running server."""
        return Node(port)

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

    def reshard(self, source, target, slots):
        """Returns the tool arguments that migrate the source's lowest `slots` slots."""
        return (
            "reshard",
            source.address,
            "--cluster-from",
            source.id,
            "--cluster-to",
            target.id,
            "--cluster-slots",
            slots,
            "--cluster-yes",
        )

    def run_all(self, commands, overlap):
        """Runs tool commands concurrently, or in sequence with epochs converging in between."""
        if overlap:
            with concurrent.futures.ThreadPoolExecutor() as threads:
                return list(threads.map(lambda args: self.run(*args), commands))
        results = []
        for args in commands:
            while len({node.info("cluster_current_epoch") for node in self.nodes}) > 1:
                time.sleep(0.1)
            results.append(self.run(*args))
        return results

    def interrupt_reshard(self, reshard, target, slot, moved):
        """Starts a reshard and kills it once `moved` keys of the slot have arrived."""
        process = subprocess.Popen(
            self.tool(*reshard), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL
        )
        while process.poll() is None and int(target("CLUSTER", "COUNTKEYSINSLOT", slot)) < moved:
            pass
        process.kill()
        process.wait()
        return target("CLUSTER", "COUNTKEYSINSLOT", slot)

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

    def assess_damage(self, keys):
        """Returns whether any key or slot is lost, and a summary."""
        self.settle(5)
        held = {key for node in self.nodes for key in node("KEYS", "*")}
        lost = len(set(keys) - held)
        unowned = SLOTS - len(set().union(*(node.claims() for node in self.nodes)))
        states = {node.info("cluster_state") for node in self.nodes}
        return lost + unowned > 0, (
            f"keys lost: {lost} of {len(keys)}, slots without an owner: "
            f"{unowned}, cluster_state: {' or '.join(sorted(states))}"
        )


def reproduce(text, rounds, experiment):
    """Runs the control, then the finding until it reproduces. Returns the exit status.

    `experiment(options, trigger)` runs the control if `trigger` is false. It returns whether a
    violation occurred, and a summary.
    """
    parser = argparse.ArgumentParser(
        description=text,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="Exit status: 0 if the finding reproduces and the control passes, otherwise 1.",
    )
    parser.add_argument("--server", default="redis-server", help="server binary")
    parser.add_argument("--tool", default="redis-cli", help="redis-cli or valkey-cli binary")
    parser.add_argument(
        "--rounds",
        type=int,
        default=rounds,
        metavar="N",
        help=f"maximum number of rounds (default: {rounds})",
    )
    parser.add_argument(
        "--rates",
        action="store_true",
        help="run all rounds of both the finding and the control to measure rates",
    )
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))  # unwinding stops the servers

    violations = {}
    for name, trigger, max_rounds in (
        ("control", False, options.rounds if options.rates else 1),
        ("finding", True, options.rounds),
    ):
        violations[name] = attempts = 0
        while attempts < max_rounds and (options.rates or not violations[name]):
            violated, summary = experiment(options, trigger)
            attempts, violations[name] = attempts + 1, violations[name] + violated
            print(f"{name} {attempts}: {'VIOLATION' if violated else 'ok'}: {summary}", flush=True)
        print(f"{name}: violation in {violations[name]} of {attempts} rounds", flush=True)
    return 0 if violations["finding"] and not violations["control"] else 1
