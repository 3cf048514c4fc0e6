"""What the scripts beside this file share: a cluster of real servers on loopback, the servers' own
tool, what the masters hold afterwards, and how a finding and its control are tried in turns.

Needs nothing but Python. Servers get free ports and a folder that goes with them, and are ended by
their process.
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
import traceback

SLOTS = 16384


def slot_of(key):
    """The slot of a key without braces."""
    return binascii.crc_hqx(key.encode(), 0) % SLOTS


def claimed(line):
    """The slots that a line of CLUSTER NODES, in words, gives to its node."""
    ranges = [word.split("-") for word in line[8:] if word[0] != "["]
    return {slot for ends in ranges for slot in range(int(ends[0]), int(ends[-1]) + 1)}


def until(condition, seconds=20):
    """Waits for it; whether it came."""
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            return False
        time.sleep(0.05)
    return True


class Node:
    """A running server. Each thread that speaks to it has a connection of its own.

    Errors are returned as text that begins with '-'.
    """

    def __init__(self, port, tls=None, password=None):
        self.tls, self.password = tls, password  # an ssl.SSLContext
        self.port, self.address, self.streams = port, f"127.0.0.1:{port}", threading.local()
        self.id = self("CLUSTER", "MYID")
        self.process = int(re.search(r"process_id:(\d+)", self("INFO", "server")).group(1))

    def __call__(self, *words):
        if not hasattr(self.streams, "own"):
            connection = socket.create_connection(("127.0.0.1", self.port), timeout=120)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if self.tls:
                connection = self.tls.wrap_socket(connection)
            self.streams.own = connection.makefile("rwb")
            if self.password:
                assert self("AUTH", self.password) == "OK"
        words = [str(word).encode() for word in words]
        self.streams.own.write(b"*%d\r\n" % len(words))
        self.streams.own.write(b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words))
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
        """Sends the process a signal: SIGSTOP lets it stand still, SIGCONT go on."""
        os.kill(self.process, number)

    def table(self):
        """What the node believes: id -> the words of its line of CLUSTER NODES."""
        return {line.split()[0]: line.split() for line in self("CLUSTER", "NODES").splitlines()}

    def info(self, name):
        """A value of CLUSTER INFO."""
        return re.search(f"{name}:(\\w+)", self("CLUSTER", "INFO")).group(1)

    def claims(self):
        """The slots that the node says are its own."""
        return claimed(self.table()[self.id])

    def fill(self, slots):
        """Puts one key into each of the lowest `slots` slots of the node, and returns the keys."""
        empty, keys, number = set(sorted(self.claims())[:slots]), [], 0
        while empty:
            number += 1
            key = f"key{number}"
            if slot_of(key) in empty:
                empty.remove(slot_of(key))
                keys.append(key)
                assert self("SET", key, "here") == "OK"
        return keys


class Probe(threading.Thread):
    """Sends a node a command ten times a second, and knows the longest silence in seconds."""

    def __init__(self, node, *words):
        super().__init__(daemon=True)
        self.node, self.words, self.longest, self.done = node, words, 0, False
        self.start()

    def run(self):
        while not self.done:
            asked = time.monotonic()
            self.node(*self.words)
            self.longest = max(self.longest, time.monotonic() - asked)
            time.sleep(0.1)

    def end(self):
        self.done = True
        self.join()
        return self.longest


def bring(source, target, slot, keys):
    """The manual's steps 1 to 3 for a slot with such keys: what is left is to tell the nodes."""
    for node, words in ((target, ("IMPORTING", source.id)), (source, ("MIGRATING", target.id))):
        assert node("CLUSTER", "SETSLOT", slot, *words) == "OK"
    assert source("MIGRATE", "127.0.0.1", target.port, "", 0, 5000, "KEYS", *keys) == "OK"


class Cluster:
    """with Cluster(options, 3) as cluster: three masters that share all slots.

    With `replicas`, the first so many masters have one each.
    """

    def __init__(self, options, masters, replicas=0):
        self.options, self.masters, self.replicas = options, masters, replicas
        self.nodes, self.ending = [], contextlib.ExitStack()

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self.nodes = [self.start(stack) for _ in range(self.masters)]
            self.must("create", *(node.address for node in self.nodes), "--cluster-yes")
            self.settle()
            for master in self.nodes[:self.replicas]:
                replica = self.start(stack)
                self.must("add-node", replica.address, master.address, "--cluster-slave",
                          "--cluster-master-id", master.id)
                self.nodes.append(replica)
                self.settle()
            self.ending = stack.pop_all()
        return self

    def __exit__(self, *_):
        self.ending.close()

    def start(self, stack):
        """Starts a server on a random port; retries if that port or its bus port is taken."""
        for _ in range(10):
            port = random.randrange(10000, 22000)  # the bus port stays below the ephemeral range
            log = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()), "log")
            log.touch()
            process = subprocess.Popen(
                [self.options.server, "--port", str(port), "--bind", "127.0.0.1", "--dir",
                 log.parent, "--cluster-enabled", "yes", "--save", "", "--logfile", log,
                 *self.settings(port)])
            stack.callback(process.wait)
            stack.callback(process.kill)
            while process.poll() is None:
                if "ready to accept connections" in log.read_text().lower():
                    return self.connect(port)
                time.sleep(0.05)
        raise SystemExit(f"{self.options.server} does not start:\n{log.read_text()}")

    def connect(self, port):
        """The client for a started server."""
        return Node(port)

    def settings(self, _port):
        """More settings of the server at a port, for those who need them."""
        return []

    def tool(self, *words):
        """The command line of the servers' tool."""
        return [self.options.tool, "--cluster", *map(str, words)]

    def run(self, *words):
        """Runs the tool to its end: how it ended, in words."""
        done = subprocess.run(self.tool(*words), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
        if "Please fix your cluster problems" in done.stdout:
            return "refused to begin"
        failed = done.returncode or "[ERR]" in done.stdout
        return "ended with an error" if failed else "ended well"

    def must(self, *words):
        if self.run(*words) != "ended well":
            raise SystemExit("failed: " + " ".join(self.tool(*words)))

    def reshard(self, source, target, slots):
        """The words for moving the lowest `slots` slots of one master to another."""
        return ("reshard", source.address, "--cluster-from", source.id, "--cluster-to", target.id,
                "--cluster-slots", slots, "--cluster-yes")

    def run_all(self, commands, at_once):
        """Runs the tool with each: at once, or one by one, when all have heard of the last."""
        if at_once:
            with concurrent.futures.ThreadPoolExecutor() as threads:
                return list(threads.map(lambda words: self.run(*words), commands))
        ends = []
        for words in commands:
            while len({node.info("cluster_current_epoch") for node in self.nodes}) > 1:
                time.sleep(0.1)
            ends.append(self.run(*words))
        return ends

    def cut_off(self, reshard, target, slot, moved):
        """Begins a reshard and ends it when `moved` keys of the slot have arrived."""
        process = subprocess.Popen(self.tool(*reshard), stdin=subprocess.DEVNULL,
                                   stdout=subprocess.DEVNULL)
        while process.poll() is None and int(target("CLUSTER", "COUNTKEYSINSLOT", slot)) < moved:
            pass
        process.kill()
        process.wait()
        return target("CLUSTER", "COUNTKEYSINSLOT", slot)

    def settle(self, seconds=60):
        """Waits until all nodes say the same of all: who owns what, and with which epoch."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            views = [sorted((line[0], *line[6:]) for line in node.table().values())
                     for node in self.nodes]
            states = {node.info("cluster_state") for node in self.nodes}
            if all(view == views[0] for view in views) and states == {"ok"}:
                return
            time.sleep(0.1)

    def damage(self, keys):
        """What is gone from all nodes: whether anything is, and a sentence about it."""
        self.settle(5)
        held = {key for node in self.nodes for key in node("KEYS", "*")}
        lost = len(set(keys) - held)
        unowned = SLOTS - len(set().union(*(node.claims() for node in self.nodes)))
        states = {node.info("cluster_state") for node in self.nodes}
        return lost + unowned > 0, (f"keys lost: {lost} of {len(keys)}, slots without an owner: "
                                    f"{unowned}, cluster_state: {' or '.join(sorted(states))}")


def run_cases(cases):
    """Runs {name: function}, several at a time as they mostly wait. Returns the exit status."""
    def run(name):
        try:
            print(f"ok      {name}: {cases[name]() or ''}", flush=True)
            return True
        except (Exception, SystemExit):
            print(f"FAILED  {name}\n{traceback.format_exc()}", flush=True)
            return False
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))  # ends the servers
    with concurrent.futures.ThreadPoolExecutor(6) as threads:
        return 0 if all(list(threads.map(run, cases))) else 1


def show(text, rounds, trial):
    """Tries the control, then the finding until it happens; returns the exit status.

    `trial` is given the options, and whether to do what harms (or the harmless way instead). It
    returns whether there was harm, and a sentence.
    """
    parser = argparse.ArgumentParser(
        description=text, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="Exit status 0: it happened, and did not in the control; 1: otherwise.")
    parser.add_argument("--server", default="redis-server", help="the server to try")
    parser.add_argument("--tool", default="redis-cli", help="its tool")
    parser.add_argument("--rounds", type=int, default=rounds, metavar="N",
                        help=f"try at most so often (default: {rounds})")
    parser.add_argument("--rates", action="store_true",
                        help="try just so often, the control as well, to see how often it happens")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))  # ends the servers

    harms = {}
    for name, harmful, most in (("control", False, options.rounds if options.rates else 1),
                                ("finding", True, options.rounds)):
        harms[name] = tried = 0
        while tried < most and (options.rates or not harms[name]):
            harm, words = trial(options, harmful)
            tried, harms[name] = tried + 1, harms[name] + harm
            print(f"{name} {tried}: {'HARM' if harm else 'no harm'}: {words}", flush=True)
        print(f"{name}: harm in {harms[name]} of {tried}", flush=True)
    return 0 if harms["finding"] and not harms["control"] else 1
