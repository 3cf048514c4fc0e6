#!/usr/bin/env python3
"""Compares the timed runs with whole reshards on ordinary servers in real time.

Other comparisons run the binaries under Slotlab's scheduler, so they share its assumptions about
time. These trials use no part of Slotlab. With --servers, they take about an hour and write
real_reshards.json. With PROGRAM, its timed runs are compared with that file instead, and --servers
then adds the simulated binaries to the cells with a window. With --cells, the other cells stay as
they are in the file. The cells that resume a migration need ./dev build and redis-py. Those with a
window need an idle machine; select them with --cells between.
"""

import argparse
import binascii
import collections
import concurrent.futures as futures
import contextlib
import functools
import hashlib
import itertools
import json
import math
import multiprocessing
import os
import pathlib
import random
import select
import socket
import subprocess
import sys
import tempfile
import time
from statistics import mean, median
from time import monotonic as now

import outcomes

Cell = collections.namedtuple(
    "Cell", "dialect method slots keys traffic timeout victim control fields join fault recovery "
    "window", defaults=(None, False, 0, None, "crash", None, None))
REDIS, VALKEY = "redis-8", "valkey-9"
# These cells compare the share of trials with damage.
DAMAGE_CELLS = {
    "Redis, two reshards": Cell(REDIS, "two", 1000, 3, 0, 15000, None, False),
    "Redis, no step 2": Cell(REDIS, "no-step-2", 100, 3, 1000, 1500, None, False),
    "Redis, STABLE before step 4": Cell(REDIS, "tidy", 1000, 3, 0, 15000, None, False),
    "Redis, six steps, idle": Cell(REDIS, "six", 1000, 3, 0, 15000, None, True),
    "Redis, six steps, traffic": Cell(REDIS, "six", 100, 3, 1000, 1500, None, True),
    "Redis, 1,000 slots at once": Cell(REDIS, "at-once", 1000, 1, 0, 15000, None, False),
    "Valkey, two reshards": Cell(VALKEY, "two", 300, 3, 0, 15000, None, False),
    "Valkey, no step 2": Cell(VALKEY, "no-step-2", 100, 3, 1000, 1500, None, False),
    "Redis, atomic": Cell(REDIS, "atomic", 100, 1000, 1000, 1500, None, True),
    "Valkey, atomic, crash of A": Cell(VALKEY, "atomic", 100, 1000, 1000, 1500, "A", False),
    "Redis, six steps, crash of B": Cell(REDIS, "six", 100, 10, 1000, 1500, "B", False),
    "Redis, six steps, crash of A": Cell(REDIS, "six", 30, 100, 1000, 1500, "A", False),
}
# These compare the most frequent outcome. With `fields`, the first key is a hash of that size.
# With `join`, the slots move to a new master D, once it is "known" to all or also "ready".
OUTCOME_CELLS = {
    "Redis, slow key below timeout": Cell(REDIS, "six", 1, 1, 100, 15000, fields=300_000),
    "Redis, slow key above timeout": Cell(REDIS, "six", 1, 1, 100, 1000, fields=3_000_000),
    "Redis, new master, no wait": Cell(REDIS, "six", 20, 1, 0, 15000, join="known"),
    "Redis, new master, wait": Cell(REDIS, "six", 20, 1, 0, 15000, join="ready"),
}
# These require full coverage, and recover each trial that ends with an outage or an open slot.
DIALECTS = {"Redis": REDIS, "Valkey": VALKEY}
RECOVERY_CELLS = {
    f"{name}, {fault} of {victim}, resume":
        Cell(DIALECTS[name], "six", 30, 100, 1000, 1500, victim, fault=fault, recovery="resume")
    for name, fault, victim in itertools.product(DIALECTS, ("crash", "failover"), "AB")
} | {
    f"{name}, crash of {victim}, fix":
        Cell(DIALECTS[name], "six", 10, 500, 0, 1500, victim, recovery="fix")
    for name, victim in (("Redis", "A"), ("Redis", "B"), ("Valkey", "A"))
}
# These are cells of `crash-points --traffic 0`. They compare the share of each outcome.
WINDOW_CELLS = {
    f"{name}, {fault} of {victim} between {window[0]} and {window[1]}":
        Cell(DIALECTS[name], "six", 1, 3, 0, 15000, victim, fault=fault, window=window)
    for name, fault, victim, window in (
        *itertools.product(["Redis"], ["failover"], "AB", outcomes.WINDOWS),
        ("Valkey", "crash", "B", (3, 4)))
}
CELLS = DAMAGE_CELLS | OUTCOME_CELLS | RECOVERY_CELLS | WINDOW_CELLS
RESUME = pathlib.Path(__file__).resolve().parents[2] / "build/release/slotlab-resume"
RESULTS = pathlib.Path(__file__).with_suffix(".json")
MAX_DIFFERENCE, MAX_MISSES, MAX_WAIT_RATIO = 0.15, 2, 2
MIN_REPAIRED, MAX_FIX_DIFFERENCE = 0.95, 0.2
FIX_SAMPLES = 5  # The share in one sample of 30 runs has a standard deviation of 9 points.
SLOW_TIMEOUT = 60  # s, for a reply and for the MIGRATE of a slow key, as in the model's operator
CLIENT_TIMEOUT = 2  # s, as in the model's traffic
STABLE_TIME = 6  # s, longer than a master waits before it leaves CLUSTERDOWN
# The us between bus writes, lower quartile and mean, from traces of step 4 with and without load.
BUSY_SOCKET_WRITE, IDLE_SOCKET_WRITE = (8, 84), (10, 15)
AFTER_LAST_STEP = 0.001  # s, as in the timed runs
CLUSTERS_PER_ROUND = 12  # of the cells with a window
BATCH, WORKERS, FIRST_PORT, CONNECTIONS = 10, 8, 21000, 32
INTACT = "no damage"
TAG = {binascii.crc_hqx(b"%d" % i, 0) % 16384: i for i in range(120000)}
FORK = multiprocessing.get_context("fork")
ACTIVE = FORK.Lock()  # held by the one trial whose procedure is running
PORT = {}  # by node name, in the process of a trial


class Error(str):
    """An error reply."""


class Discard(Exception):
    """The trial did not go as planned, and is repeated."""


class Link:
    def __init__(self, port):
        self.port, self.socket = port, socket.create_connection(("127.0.0.1", port), SLOW_TIMEOUT)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file, self.fileno = self.socket.makefile("rb"), self.socket.fileno

    def send(self, words, asking=False):
        text = f"*{len(words)}\r\n" + "".join(f"${len(w)}\r\n{w}\r\n" for w in map(str, words))
        self.socket.sendall(b"ASKING\r\n" * asking + text.encode())

    def read(self, asking=False):
        if asking:
            self.read()
        if not (line := self.file.readline().decode()):
            raise ConnectionResetError("closed")
        kind, rest = line[0], line[1:-2]
        if kind == "$":
            return None if rest == "-1" else self.file.read(int(rest) + 2)[:-2].decode()
        if kind == "*":
            return [self.read() for _ in range(int(rest))]
        return Error(rest) if kind == "-" else rest

    def __call__(self, *words, asking=False):
        self.send(words, asking)
        return self.read(asking)


def wait(test, seconds=30):
    end = now() + seconds
    while now() < end:
        with contextlib.suppress(OSError):
            if test():
                return True
        time.sleep(0.1)
    return False


def require(condition, reason):
    if not condition:
        raise Discard(reason)


def spawn(instant, function, *args):
    """Calls a function in a new process at an instant. Returns a function that gets the result."""
    reader, writer = FORK.Pipe(duplex=False)

    def run():
        time.sleep(max(0, instant - now()))
        writer.send(function(*args))

    FORK.Process(target=run, daemon=True).start()
    writer.close()
    return reader.recv


def key(slot, name):
    return f"{{{TAG[slot]}}}{name}"


def masters(cell):
    return "ABCD" if cell.join else "ABC"


def replicas(cell):
    return [] if cell.join or cell.method == "at-once" else ["A1", "B1", "C1"]


def moves(cell):
    second = [("C", "A", range(11000, 11000 + cell.slots))] if cell.method == "two" else []
    return [("A", "D" if cell.join else "B", range(cell.slots)), *second]


def steps(cell, source, target):
    """The steps for one slot, as label, node, and arguments of SETSLOT or None for MIGRATE."""
    others = sorted(set(masters(cell)) - {source, target})
    result = [(1, target, f"IMPORTING {source}"), (2, source, f"MIGRATING {target}")]
    result = result[: 1 if cell.method == "no-step-2" else 2] + [(3, source, None)]
    result += [("tidy", target, "STABLE")] * (cell.method in ("tidy", "at-once"))
    return result + [(4 + i, n, f"NODE {target}") for i, n in enumerate((target, source, *others))]


def atomic_step(cell):
    if cell.dialect == VALKEY:
        return "A", f"CLUSTER MIGRATESLOTS SLOTSRANGE 0 {cell.slots - 1} NODE B"
    return "B", f"CLUSTER MIGRATION IMPORT 0 {cell.slots - 1}"


def own_ranges(link):
    mine = next(line for line in link("CLUSTER", "NODES").splitlines() if "myself" in line)
    ranges = [part.split("-") for part in mine.split()[8:] if part[0] != "["]
    return [range(int(ends[0]), int(ends[-1]) + 1) for ends in ranges]


def start_node(cell, server, stack, port):
    settings = f"""--port {port} --bind 127.0.0.1 --cluster-enabled yes
        --cluster-node-timeout {cell.timeout} --enable-debug-command local
        --cluster-require-full-coverage {"yes" if cell.recovery or cell.window else "no"}
        --repl-diskless-sync-delay 0 --repl-ping-replica-period 1""".split()
    directory = stack.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True))
    command = [server, *settings, "--save", "", "--dir", directory]
    process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL))
    stack.callback(process.kill)
    return process


def start_cluster(cell, server, stack):
    """Starts and loads the nodes of PORT. Returns their processes, links and IDs."""
    processes = {name: start_node(cell, server, stack, port) for name, port in PORT.items()}
    require(wait(lambda: all(Link(port)("PING") for port in PORT.values())), "no start")
    node = {name: Link(port) for name, port in PORT.items()}
    ids = {name: link("CLUSTER", "MYID") for name, link in node.items()}
    epochs = [3, 1, 2] if cell.method == "at-once" else random.sample([1, 2, 3], 3)
    # redis-cli gives the replicas the greater epochs. In the map, a master has the greatest.
    epochs = [3 + each for each in epochs] + [1, 2, 3] if cell.window else epochs + [4, 5, 6]
    for link, epoch in zip(node.values(), epochs):
        link("CLUSTER", "SET-CONFIG-EPOCH", epoch)
    for name, first, last in (("A", 0, 5460), ("B", 5461, 10922), ("C", 10923, 16383)):
        node[name]("CLUSTER", "ADDSLOTSRANGE", first, last)
    for a, b in itertools.combinations(PORT, 2):
        node[a]("CLUSTER", "MEET", "127.0.0.1", PORT[b])
    for name in replicas(cell):
        require(wait(lambda n=name: node[n]("CLUSTER", "REPLICATE", ids[n[0]]) == "OK"), "no meet")

    def is_ready(name):
        link = node[name]
        is_whole = "slots_ok:16384" in (info := link("CLUSTER", "INFO")) and "state:ok" in info
        is_known = link("CLUSTER", "NODES").count("slave") == len(replicas(cell))
        return is_whole and is_known and "link_status:down" not in link("INFO", "replication")

    require(wait(lambda: all(map(is_ready, PORT))), "no cluster")
    names = [*range(cell.keys)] + ["extra"] * bool(cell.traffic)
    for source, _, slots in moves(cell):
        for slot in slots:
            reply = node[source]("MSET", *[word for n in names for word in (key(slot, n), 0)])
            require(reply == "OK", "keys refused")
        require(not replicas(cell) or node[source]("WAIT", 1, 5000) == "1", "keys not replicated")
    return processes, node, ids


def load_hash(cell, node):
    """Replaces the first key with a hash, in commands that are too short to cause a failover."""
    script = "for i = ARGV[1], ARGV[2] do redis.call('HSET', KEYS[1], 'f' .. i, 'value' .. i) end"
    node["A"]("DEL", key(0, 0))
    for first in range(0, cell.fields, 10000):
        node["A"]("EVAL", script, 1, key(0, 0), first, min(first + 10000, cell.fields) - 1)
        require(node["A"]("WAIT", 1, 5000) == "1", "keys not replicated")
    require(node["A"]("HLEN", key(0, 0)) == str(cell.fields), "keys refused")
    require(all(node[name]("ROLE")[0] == "slave" for name in replicas(cell)), "unplanned failover")


def add_master(cell, server, stack, node, ids):
    """Starts D, adds it to PORT, `node` and `ids`, and waits as the cell says."""
    PORT["D"] = max(PORT.values()) + 1
    start_node(cell, server, stack, PORT["D"])
    require(wait(lambda: Link(PORT["D"])("PING")), "no start")
    node["D"] = Link(PORT["D"])
    ids["D"] = node["D"]("CLUSTER", "MYID")
    node["A"]("CLUSTER", "MEET", "127.0.0.1", PORT["D"])
    require(wait(lambda: all(link("CLUSTER", "NODES").count("master") == len(masters(cell))
                             for link in node.values())), "no meet")
    if cell.join == "ready":
        require(wait(lambda: "cluster_state:ok" in node["D"]("CLUSTER", "INFO")), "not ready")


class WindowFault:
    """Injects the cell's fault `delay` seconds into the step that ends its window, if at all."""

    def __init__(self, cell, pid, delay):
        self.cell, self.pid, self.delay, self.is_injected = cell, pid, delay, False
        self.replica, self.starts = Link(PORT[f"{cell.victim}1"]), {}

    def begin_step(self, label):
        self.starts[label] = now()

    def await_reply(self, *links):
        """Returns at the fault or the reply, whichever is first."""
        step = self.cell.window[1]
        if self.delay is None or self.is_injected or list(self.starts)[-1] != step:
            return
        if select.select(links, [], [], max(0, self.starts[step] + self.delay - now()))[0]:
            return
        self.is_injected = True
        if self.cell.fault == "failover":
            self.replica.send(("CLUSTER", "FAILOVER"))
        else:
            os.kill(self.pid, 9)


def operate(cell, source, target, slots, ids, end, fault=None):
    """Runs a procedure. Returns the error that stopped it, its end, and the commands' times."""
    node = {name: Link(PORT[name]) for name in masters(cell)}
    timeout = SLOW_TIMEOUT * 1000 if cell.fields else 5000
    times, last = collections.defaultdict(list), now()

    def send(name, kind, *words):
        nonlocal last
        node[name].send([ids.get(word, word) for word in words])
        if fault:
            fault.await_reply(node[name])
        reply = node[name].read()
        previous, last = last, now()
        times[kind].append((last - previous) * 1e6)  # with the operator's own time
        if isinstance(reply, Error):
            raise OSError(reply.split()[0] + " in " + kind)
        return reply

    order = list(itertools.product(slots, steps(cell, source, target)))
    if cell.method == "at-once":
        order = [(slot, step) for step in steps(cell, source, target) for slot in slots]
    try:
        if cell.method == "atomic":
            name, command = atomic_step(cell)
            send(name, "start", *command.split())
            while not any(slots[0] in each for each in own_ranges(node[target])):
                if now() > end.value or now() > last + 15:
                    raise OSError("the migration did not end")
                time.sleep(0.002)
            return None, now(), {}
        for slot, (label, name, action) in order:
            if fault:
                fault.begin_step(label)
            if action:
                send(name, "SETSLOT", "CLUSTER", "SETSLOT", slot, *action.split())
                continue
            while batch := send(name, "GETKEYSINSLOT", "CLUSTER", "GETKEYSINSLOT", slot, BATCH):
                send(name, "MIGRATE", "MIGRATE", "127.0.0.1", PORT[target], "", 0, timeout, "KEYS",
                     *batch)
        if fault:
            fault.begin_step("end")
            fault.await_reply()
    except OSError as error:
        return "no reply" if type(error) is not OSError else str(error), now(), times
    return None, last, times


def redirection(reply):
    """Returns the port and whether it needs ASKING, or None for another reply."""
    if isinstance(reply, Error) and reply.split()[0] in ("MOVED", "ASK"):
        return int(reply.rsplit(":", 1)[1]), reply.startswith("ASK")
    return None


def next_command(cell, versions):
    slot, choice = random.randrange(cell.slots), random.random()
    if choice < 0.6:
        numbers = [random.randint(0, cell.keys) for _ in range(1 if choice < 0.5 else 2)]
        keys = [key(slot, "extra" if n == cell.keys else n) for n in numbers]
        return slot, ("GET" if choice < 0.5 else "MGET", *keys)
    name = key(slot, "extra" if choice < 0.8 else f"new{len(versions)}")
    versions[name] += 1
    return slot, ("SET", name, str(versions[name]))


def run_traffic(cell, end, entry="A", earlier=()):
    """An open loop over a pool of connections, which continues the `earlier` writes.

    Returns the rate, the longest wait for a reply in seconds, and the writes that may count.
    """
    owner, idle, busy = [PORT[entry]] * cell.slots, collections.defaultdict(list), {}
    writes, count, waits = collections.defaultdict(dict, earlier), 0, [0]
    versions = collections.Counter({k: max(map(int, v), default=0) for k, v in writes.items()})

    def send(port, asking, slot, words, hops):
        with contextlib.suppress(OSError):
            link = idle[port].pop() if idle[port] else Link(port)
            link.send(words, asking)
            busy[link] = asking, slot, words, hops, now()

    def receive(link):
        asking, slot, words, hops, sent = busy.pop(link)
        reply = link.read(asking)
        waits.append(now() - sent)
        idle[link.port].append(link)
        if (to := redirection(reply)) and not to[1]:
            owner[slot] = to[0]
        if to and hops < 5:
            send(*to, slot, words, hops + 1)
        elif words[0] == "SET" and reply == "OK":
            writes[words[1]][words[2]][1:] = now(), link.port
        elif words[0] == "SET":
            del writes[words[1]][words[2]]

    begin = due = now()
    while now() < end.value or (busy and now() < end.value + 1):
        may_send = now() < end.value and len(busy) < CONNECTIONS
        if may_send and due <= now():
            slot, words = next_command(cell, versions)
            if words[0] == "SET":
                writes[words[1]][words[2]] = [now(), math.inf, None]  # sent, acknowledged, by whom
            send(owner[slot], False, slot, words, 0)
            count, due = count + 1, due + random.uniform(0, 2 / cell.traffic)
        for link in select.select(busy, [], [], max(0, due - now()) if may_send else 0.01)[0]:
            with contextlib.suppress(OSError):
                receive(link)
    waits += [now() - sent for *_, sent in busy.values()]
    return count / (end.value - begin), max(waits), writes


def measure_unavailability(end):
    """Returns the longest time without a successful GET, in seconds.

    Unlike run_traffic(), this client is like those of the model: after an error or a timeout, it
    asks any node. It can therefore reach a new master while the old one is still blocked.
    """
    to, last, longest = (PORT["A"], False), now(), 0
    while now() < end.value or (last < end.value and now() < end.value + STABLE_TIME):
        try:
            link = Link(to[0])
            link.socket.settimeout(CLIENT_TIMEOUT)
            reply = link("GET", key(0, "extra"), asking=to[1])
        except OSError:
            reply = Error("no reply")
        if isinstance(reply, Error):
            to = redirection(reply) or (random.choice([*PORT.values()]), False)
        else:
            to, last, longest = (to[0], False), now(), max(longest, now() - last)
        time.sleep(0.01)
    return max(longest, now() - last)


def inject_fault(cell, pid, end):
    """Returns the time of the fault, or None if the procedure has ended."""
    if end.value < math.inf:
        return None
    instant = now()
    if cell.fault == "failover":
        return instant if Link(PORT[f"{cell.victim}1"])("CLUSTER", "FAILOVER") == "OK" else None
    os.kill(pid, 9)
    end.value = instant + 0.02
    return instant


def run_procedure(cell, ids, pid, delay):
    """Runs the operators, the traffic and the fault, each in a process of its own."""
    begin, end = now() + 0.05, FORK.RawValue("d", math.inf)
    operators = [spawn(begin, operate, cell, *move, ids, end) for move in moves(cell)]
    traffic = spawn(begin, run_traffic, cell, end) if cell.traffic else lambda: (0, 0, {})
    probe = spawn(begin, measure_unavailability, end) if cell.fields else None
    killer = spawn(begin + delay, inject_fault, cell, pid, end) if delay else lambda: None
    try:
        errors, ends, times = zip(*[result() for result in operators])
    finally:
        end.value = min(end.value, now() + 0.02)
    (rate, longest, writes), killed = traffic(), killer()
    error = errors[0] or errors[-1]
    require(not delay or (killed and killed < ends[0]), f"before the fault: {error or 'the end'}")
    record = {"stop": error, "seconds": max(ends) - begin, "rate": rate}
    if not errors[0]:
        record["times"] = {k: describe_times(v) for k, v in times[0].items()}
    if cell.fields:
        require(times[0]["MIGRATE"], f"no MIGRATE ended: {error}")
        record.update(migrate_seconds=max(times[0]["MIGRATE"]) / 1e6, longest_wait_seconds=longest,
                      unavailable_seconds=probe())
    return record, writes


def request(links, *words):
    """Follows redirections from C. They may lead to a dead node, or not end."""
    to = PORT["C"], False
    for _ in range(6):
        if to[0] not in links:
            break
        if not (to := redirection(reply := links[to[0]](*words, asking=to[1]))):
            return reply
    return Error("unreadable")


def valid_values(cell, writes, replaced=()):
    """Returns the values that each key of the traffic may have, if it must exist.

    Asynchronous replication may lose the writes that a port in `replaced` has acknowledged.
    """
    extras, result = {key(slot, "extra") for slot in range(cell.slots) if cell.traffic}, {}
    for name in extras | set(writes):
        # A value is outdated if an acknowledged write was sent after its own acknowledgement.
        history = {"0" if name in extras else None: (0, 0, None), **writes.get(name, {})}
        latest = max(sent for sent, acknowledged, port in history.values()
                     if acknowledged < math.inf and port not in replaced)
        if name in extras or latest > 0:
            result[name] = {value for value, write in history.items() if write[1] >= latest}
    return result


def judge_damage(cell, node, writes):
    """Waits until the cluster has settled, and returns the worst damage."""
    heir = f"{cell.victim}1"
    if cell.victim and not wait(lambda: node[heir]("ROLE")[0] == "master"):
        return "no failover"
    time.sleep(max(4, cell.timeout / 1000))
    others = [name for name in replicas(cell) if name != heir]
    require(all(node[name]("ROLE")[0] == "slave" for name in others), "unplanned failover")
    links = {link.port: link for name, link in node.items() if name != cell.victim}
    if len(set().union(*(each for link in links.values() for each in own_ranges(link)))) < 16384:
        return "a slot has no owner"
    for slot in (slot for *_, slots in moves(cell) for slot in slots):
        keys = [key(slot, n) for n in range(cell.keys)]
        if request(links, "MGET", *keys) != ["0"] * cell.keys:  # fails in an open slot
            if any(request(links, "GET", name) != "0" for name in keys):
                return "an initial key is lost or unreadable"
    for name, values in valid_values(cell, writes).items():
        if request(links, "GET", name) not in values:
            return "only a key of the traffic is lost, outdated or unreadable"
    return INTACT


def stable_views(node):
    """Waits until the views stop changing. Each has the master and the slots of every node ID."""
    views, since = None, now()

    def is_stable():
        nonlocal views, since
        texts = [link("CLUSTER", "NODES") for link in node.values()]
        previous, views = views, [{w[0]: (w[3], w[8:]) for w in map(str.split, text.splitlines())}
                                  for text in texts if not isinstance(text, Error)]
        is_syncing = any("link_status:down" in n("INFO", "replication") for n in node.values())
        is_misjudged = any(("fail" in line) == any(f":{n.port}@" in line for n in node.values())
                           for text in texts for line in text.splitlines())
        if views != previous or is_syncing or is_misjudged:
            since = now()
        return now() > since + STABLE_TIME

    require(wait(is_stable, 120), "not stable")
    return views


def digest(value):
    """Returns DEBUG DIGEST-VALUE of a string. SOURCE: xorObjectDigest in src/debug.c."""
    result = bytes(20)
    for part in (bytes(4), value.encode()):
        mixed = bytes(a ^ b for a, b in zip(result, hashlib.sha1(part).digest()))
        result = hashlib.sha1(mixed).digest()
    return result.hex()


def find_masters(node):
    return {name: link for name, link in node.items() if link("ROLE")[0] == "master"}


def judge_outcome(cell, node, writes):
    """Returns a record with the outcome as docs/reference/results.md defines it.

    `node` has the running nodes. A recovery is done if nothing is open, down or lost.
    """
    views, links = stable_views(node), {link.port: link for link in node.values()}
    present = find_masters(node)
    replaced = [name for name in masters(cell) if name not in present]
    ((_, target, slots),) = moves(cell)
    valid = {key(slot, n): {"0"} for slot in slots for n in range(cell.keys)}
    valid |= valid_values(cell, writes, [PORT[name] for name in replaced if cell.fault == "crash"])
    reads = {("GET", name): values for name, values in valid.items()}
    if cell.fields:
        del reads["GET", key(0, 0)]
        reads["HLEN", key(0, 0)] = {str(cell.fields)}

    def is_stored(link, read):
        if read[0] == "GET":  # DEBUG also sees the keys that a master hides or does not serve.
            return link("DEBUG", "DIGEST-VALUE", read[1])[0] in map(digest, reads[read])
        reply = link(*read, asking=True)  # The digest of a large hash could cause a failover.
        return link("KEYS", read[1]) if isinstance(reply, Error) else reply in reads[read]

    def is_writable(name):  # The key must not stay, because `fix` counts keys.
        return request(links, "SET", name, 0) == "OK" and request(links, "DEL", name) == "1"

    unreadable = [read for read, values in reads.items() if request(links, *read) not in values]
    lost = [read for read in unreadable if not any(is_stored(n, read) for n in present.values())]
    owned = {name: set().union(*own_ranges(link)) for name, link in present.items()}
    probed = {*slots, *(max(each) for each in owned.values() if each)}
    is_down = (len(set().union(*owned.values())) < 16384 or unreadable != lost
               or not all(is_writable(key(slot, "probe")) for slot in probed))
    is_open = any(part[0] == "[" for view in views for _, parts in view.values() for part in parts)
    is_moved = any(name[0] == target and each >= set(slots) for name, each in owned.items())
    is_agreed = all(view == views[0] for view in views)  # An open slot is in only one view.
    is_flat = all(master == "-" or views[0][master][0] == "-" for master, _ in views[0].values())
    is_done = not is_open if cell.recovery else is_moved and is_agreed and is_flat
    outcome = "data loss" if lost else "outage" if is_down else "done" if is_done else "unfinished"
    return {"outcome": outcome, "replaced": "+".join(replaced) or "none",
            "all_keys_readable": not unreadable, "is_interrupted": is_down or is_open}


def recover(cell, server, node):
    """Runs `fix` or slotlab-resume on a stable cluster. Returns the exit status."""
    address = f"127.0.0.1:{PORT['C']}"
    command = [RESUME, address, "--apply"]
    if cell.fault == "crash":
        command += ["--gone", f"127.0.0.1:{PORT[cell.victim]}"]
    if cell.recovery == "fix":
        command = [server.removesuffix("server") + "cli", "--cluster", "fix", address,
                   "--cluster-fix-with-unreachable-masters"]
    # Only the judge may use DEBUG, which is off by default. With it, `fix` gets past BUSYKEY.
    for link in node.values():
        require(link("ACL", "SETUSER", "default", "-debug") == "OK", "DEBUG is still allowed")
    with tempfile.TemporaryDirectory() as directory:  # for the keys that slotlab-resume saves
        result = subprocess.run(["timeout", "120", *command], cwd=directory, input=b"yes\n" * 3,
                                stdout=subprocess.DEVNULL, check=False)
    for link in node.values():
        link("ACL", "SETUSER", "default", "+debug")
    return result.returncode


def judge_recovery(cell, server, node, writes):
    """Judges before and after the recovery. The traffic starts again shortly before it."""
    if cell.fault == "crash":
        del node[cell.victim]
        require(wait(lambda: f"{cell.victim}1" in find_masters(node)), "no failover")
    before = judge_outcome(cell, node, writes)
    require(before["replaced"] in (cell.victim, "none"), "unplanned failover")
    require(before["is_interrupted"], f"not interrupted: {before['outcome']}")
    end = FORK.RawValue("d", math.inf)
    traffic = spawn(0, run_traffic, cell, end, "C", writes) if cell.traffic else lambda: (0, 0, {})
    time.sleep(0.2)
    try:
        record = {"before": before["outcome"], "status": recover(cell, server, node)}
    finally:
        end.value = now()
    try:
        return record | judge_outcome(cell, node, traffic()[2])
    except (Discard, OSError):  # The recovery may be the cause, so the trial counts.
        return record | {"outcome": "no outcome", "all_keys_readable": False}


def time_commands(link):
    """Returns the microseconds of a command without a save, with one, and with one that syncs."""
    commands = {"plain": ("CLUSTER", "COUNTKEYSINSLOT", 0), "sync": ("CLUSTER", "SAVECONFIG"),
                "write": ("CLUSTER", "SETSLOT", 16383, "STABLE")}
    times = collections.defaultdict(list)
    for kind in [*commands] * 10:
        start = now()
        link(*commands[kind])
        times[kind].append((now() - start) * 1e6)
    return times


def assign_ports(cell, first):
    PORT.clear()
    PORT.update(zip(["A", "B", "C", *replicas(cell)], itertools.count(first)))


def run_in_window(cell, node, ids, pid, delay):
    """Runs the procedure with its fault. Without a delay, it measures the steps instead."""
    pathlib.Path("/proc/self/timerslack_ns").write_text("1")  # A timeout is otherwise 50 us late.
    fault = WindowFault(cell, pid, delay)
    error, _, times = operate(cell, *moves(cell)[0], ids, None, fault)
    time.sleep(0.25)  # A server may leave a save for its next tick.
    require(delay is None or fault.is_injected, "the window has closed before the fault")
    record = {"stop": error, "delay": delay, "rate": 0, "load": os.getloadavg()[0]}
    if delay is not None:
        require(cell.fault == "crash" or fault.replica.read() == "OK", "failover refused")
        return record
    require(not error, f"without a fault: {error}")
    lengths = {a: fault.starts[b] - fault.starts[a] for a, b in itertools.pairwise(fault.starts)}
    return record | {"steps": lengths, "commands": time_commands(node["C"]),
                     "times": {kind: describe_times(each) for kind, each in times.items()}}


def is_failover_undone(replica):
    """Whether it has won its election, and is a replica again. Its old master then has the slots.

    SOURCE: Redis 8.8.0, clusterHandleSlaveFailover, which needs the votes of two of three masters.
    """
    info = dict(line.split(":", 1) for line in replica("CLUSTER", "INFO").split())
    votes = int(info.get("cluster_stats_messages_auth-ack_received", 0))
    return votes >= 2 and replica("ROLE")[0] == "slave"


def window_trial(cell, server, port, delay, barrier):
    """No trial of the round that shares `barrier` starts or judges servers during a procedure."""
    assign_ports(cell, port)
    try:
        with contextlib.ExitStack() as stack:
            try:
                processes, node, ids = start_cluster(cell, server, stack)
            finally:
                barrier.wait()
            try:
                time.sleep(1 + random.random())
                with ACTIVE:
                    record = run_in_window(cell, node, ids, processes[cell.victim].pid, delay)
            finally:
                barrier.wait()
            if delay is None:
                return record
            if cell.fault == "crash":
                del node[cell.victim]
            record |= judge_outcome(cell, node, {})
            if record["outcome"] == "done" and is_failover_undone(node[f"{cell.victim}1"]):
                record["outcome"] = "unfinished"  # as in the timed runs
            return record
    except (Discard, OSError) as error:
        return {"discarded": str(error) or type(error).__name__}


def trial(cell, server, port, delay):
    """Without a delay, a cell with a crash only measures the duration of its procedure."""
    assign_ports(cell, port)
    try:
        with contextlib.ExitStack() as stack:
            processes, node, ids = start_cluster(cell, server, stack)
            time.sleep(1 + random.random())
            with ACTIVE:
                if cell.fields:
                    load_hash(cell, node)
                if cell.join:
                    add_master(cell, server, stack, node, ids)
                commands = time_commands(node["C"]) if cell.dialect == REDIS else {}
                record, writes = run_procedure(cell, ids, processes[cell.victim or "A"].pid, delay)
                record.update(load=os.getloadavg()[0], delay=delay, commands=commands)
            if cell in OUTCOME_CELLS.values():
                record |= judge_outcome(cell, node, writes)
            elif delay and cell.recovery:
                record |= judge_recovery(cell, server, node, writes)
            elif delay or not cell.victim:
                record["outcome"] = judge_damage(cell, node, writes)
            return record
    except (Discard, OSError, EOFError) as error:
        return {"discarded": str(error) or type(error).__name__}


def durations(records):
    return [r["seconds"] for r in records if "seconds" in r and not r["stop"] and not r["delay"]]


def span(low, average):
    """A range starts at the first decile and has the measured mean."""
    low = max(1, min(low, average))
    return f"{round(low)}us-{round(max(low, 2 * average - low))}us"


def describe_times(times):
    return sorted(times)[len(times) // 10], mean(times)


def conditions(trials, socket_write):
    """`trials` has pairs of a cell and a record. Each of them counts equally.

    They must be of Redis, because Valkey replies to SETSLOT before it saves.
    """
    keys, migrate = ([mean(r["times"][kind][i] for _, r in trials) for i in (0, 1)]
                     for kind in ("GETKEYSINSLOT", "MIGRATE"))
    command = keys[0] / 3  # a round trip does not tell these apart: a third of a fast one each
    latency = [(each - command) / 2 for each in keys]
    extra = migrate[1] - 4 * latency[1] - command
    plain, write, sync = (describe_times([t for _, r in trials for t in r["commands"][kind]])
                          for kind in ("plain", "write", "sync"))
    return {
        "latency": span(*latency),
        "command": f"{round(command)}us",
        "key": f"{max(1, round(extra / mean(min(cell.keys, BATCH) for cell, _ in trials)))}us",
        "config-write": span(write[0] - plain[0], write[1] - plain[1]),
        "config-fsync": span(sync[0] - write[0], sync[1] - write[1]),
        "socket-write": span(*socket_write),
    }


def busy_conditions(records):
    # Two operators delay each other.
    trials = [(cell, r) for name, cell in DAMAGE_CELLS.items() for r in records[name]
              if r.get("times") and cell.dialect == REDIS and cell.method != "two"]
    if not trials:
        return {}
    per_key = [seconds * 1e6 / (cell.slots * cell.keys) for name, cell in DAMAGE_CELLS.items()
               if cell.method == "atomic" for seconds in durations(records[name])] or [0]
    return conditions(trials, BUSY_SOCKET_WRITE) | {"snapshot-key": span(*describe_times(per_key))}


def summarize(name, records):
    done = [r for r in records if "outcome" in r]
    result = {"trials": len(done)}
    if name in DAMAGE_CELLS:
        result["damaged"] = sum(r["outcome"] != INTACT for r in done)
    result |= {
        "outcomes": collections.Counter(r["outcome"] for r in done),
        "operator_stops": collections.Counter(r["stop"] for r in done if r["stop"]),
        "discarded": collections.Counter(r["discarded"] for r in records if "discarded" in r),
        "median_seconds": round(median(durations(records) or [0]), 3),
        "median_commands_per_second": round(median([r["rate"] for r in done] or [0])),
    }
    if name in RECOVERY_CELLS:
        result |= {
            "outcomes_before": collections.Counter(r["before"] for r in done),
            "statuses": collections.Counter(r["status"] for r in done),
            "repaired": sum(r["outcome"] == "done" and r["before"] != "data loss" for r in done),
            "all_keys_readable": sum(r["all_keys_readable"] for r in done),
        }
    if CELLS[name].fields:
        result["replaced_masters"] = collections.Counter(r["replaced"] for r in done)
        for field in ("migrate_seconds", "longest_wait_seconds", "unavailable_seconds"):
            result[f"median_{field}"] = round(median([r[field] for r in done] or [0]), 3)
    return result


def save(records, servers, **measured):
    """Each cell gets a header. The conditions are renewed if all cells that use them have run."""
    versions = [subprocess.check_output([s, "--version"], text=True).split(" sha")[0]
                for s in servers.values()]
    load = median([r["load"] for each in records.values() for r in each if "load" in r] or [0])
    header = {"date": time.strftime("%Y-%m-%d"), "versions": versions, "cores": os.cpu_count(),
              "median_load": round(load, 1)}
    results = json.loads(RESULTS.read_text())
    if records.keys() == CELLS.keys() - WINDOW_CELLS.keys():
        results |= header | {"conditions": busy_conditions(records)}
    results["cells"] |= {name: header | summarize(name, each) | measured
                         for name, each in records.items()}
    RESULTS.write_text(json.dumps(results, indent=2) + "\n")


def run_round(servers, trials):
    """Runs a trial for each pair of a cell and a delay, and returns their records."""
    barrier = FORK.Barrier(len(trials))
    results = [spawn(0, window_trial, cell, servers[cell.dialect], FIRST_PORT + 10 * i, delay,
                     barrier) for i, (cell, delay) in enumerate(trials)]
    return [result() for result in results]


def measure_steps(servers, cell):
    """Returns the records of two rounds without a fault."""
    records = [r for _ in range(2) for r in run_round(servers, [(cell, None)] * CLUSTERS_PER_ROUND)]
    if not any("steps" in r for r in records):
        sys.exit(f"no trial without a fault has ended: {records[0]['discarded']}")
    return [r for r in records if "steps" in r]


def run_window_trials(servers, names, trials):
    """The fault is due at a random instant within the median duration of its step."""
    cells = {cell.dialect: cell for name, cell in WINDOW_CELLS.items()
             if name in names or cell.dialect == REDIS}
    pilots = {dialect: measure_steps(servers, cell) for dialect, cell in cells.items()}
    measured = conditions([(cells[REDIS], r) for r in pilots[REDIS]], IDLE_SOCKET_WRITE)
    records = {name: [] for name in names}

    def sample_delay(cell):
        lengths = [r["steps"].get(cell.window[1], AFTER_LAST_STEP) for r in pilots[cell.dialect]]
        return random.uniform(0, median(lengths))

    for dialect, each in pilots.items():
        print(json.dumps([dialect, {step: round(1e6 * median(r["steps"][step] for r in each))
                                    for step in each[0]["steps"]}, measured]), flush=True)
    while missing := [name for name in names for _ in range(
            trials - sum("outcome" in r for r in records[name]))][:CLUSTERS_PER_ROUND]:
        plan = [(CELLS[name], sample_delay(CELLS[name])) for name in missing]
        for name, record in zip(missing, run_round(servers, plan)):
            records[name].append(record)
            print(json.dumps([name, record]), flush=True)
        save(records, servers, conditions=measured)


def run_trials(servers, names, trials):
    """Interleaves the cells. Prints each trial, and saves the results after it."""
    records, running = {name: [] for name in names}, {}
    ports = [FIRST_PORT + 10 * i for i in range(WORKERS)]

    def count(name):
        started = sum(name == other for other, _ in running.values())
        return started + sum("outcome" in r for r in records[name])

    with futures.ProcessPoolExecutor(WORKERS, FORK) as pool:
        while running or min(map(count, names)) < trials:
            if ports and count(name := min(names, key=count)) < trials:
                cell, known, delay, port = CELLS[name], durations(records[name]), 0, ports.pop()
                # Durations vary, so the range is longer. A crash after the end is discarded.
                if cell.victim and len(known) >= 3 + count(name) // 6:
                    delay = random.uniform(0, 1.3 * median(known))
                running[pool.submit(trial, cell, servers[cell.dialect], port, delay)] = name, port
                continue
            for future in futures.wait(running, return_when=futures.FIRST_COMPLETED).done:
                name, port = running.pop(future)
                ports.append(port)
                records[name].append(future.result())
                print(json.dumps([name, future.result()]), flush=True)
            save(records, servers)


def join_steps(cell):
    polls = [(a, "NODES", f"master {b}") for a, b in itertools.permutations(masters(cell), 2)
             if "D" in (a, b)]
    polls += [("D", "INFO", "contains cluster_state:ok")] * (cell.join == "ready")
    return [{"step": "meet", "to": "A", "send": "CLUSTER MEET D"}] + [
        {"step": f"poll{i}", "to": name, "send": f"CLUSTER {command}", "until": condition,
         "retries": "unlimited"} for i, (name, command, condition) in enumerate(polls)]


def scenario(cell, table):
    """Returns the cell as a scenario. JSON is a subset of YAML."""
    slots, stop = f"0-{cell.slots - 1}", {"on-no-reply": "stop"}
    result = {
        "title": "A cell of real_reshards.py",
        "dialect": cell.dialect,
        "cluster": {"masters": 3, "replicas": 1},
        "servers": {"node-timeout-ms": cell.timeout, "persist-keys": False,
                    "require-full-coverage": bool(cell.recovery or cell.window),
                    "options": {"repl-diskless-sync-delay": 0}},
        "timed-runs": {"keys": cell.keys, "batch": BATCH, "traffic": cell.traffic, **table},
    }
    if cell.fault == "failover":
        result["faults"] = [{"failover": cell.victim}]
    elif cell.victim:
        result["faults"] = [{"crash": cell.victim, "restart": "never"}]
    if cell.window:
        result["faults"][0] |= {name: step for name, step in zip(("after-step", "before-step"),
                                                                 cell.window)
                                if step not in ("start", "end")}
    if cell.method == "at-once":
        result["cluster"] = {"A": {"epoch": 3, "slots": ["0-5460"]},
                             "B": {"epoch": 1, "slots": ["5461-10922"]},
                             "C": {"epoch": 2, "slots": ["10923-16383"]}}
    if cell.method in ("six", "two"):
        each = [{"migrate": f"{r[0]}-{r[-1]}", "from": a, "to": b, **stop}
                for a, b, r in moves(cell)]
        if cell.join:
            result["cluster"] = {"A": {"slots": ["0-5460"]}, "B": {"slots": ["5461-10922"]},
                                 "C": {"slots": ["10923-16383"]}, "D": {"joined": False}}
            return result | {"operators": {"join": {"steps": join_steps(cell)},
                                           "fill": each[0] | {"wait-for": "join"}}}
        if cell.method == "two":
            return result | {"operators": dict(zip(("first", "second"), each))}
        return result | {"operator": each[0]}
    if cell.method == "atomic":
        name, command = atomic_step(cell)
        poll = {"to": "B", "send": "CLUSTER NODES", "retries": "unlimited", "until": "owner 0 B"}
        each = [{"step": 1, "to": name, "send": command}, {"step": 2, **poll}]
        return result | {"operator": {**stop, "steps": each}}
    slot, repeat = (slots, {}) if cell.method == "at-once" else (0, {"slots": slots})
    each = [{"step": label, "to": name, "send": f"CLUSTER SETSLOT {slot} {action}"} if action
            else {"step": label, "migrate-keys": slot, "from": "A", "to": "B"}
            for label, name, action in steps(cell, "A", "B")]
    return result | {"operator": {**repeat, **stop, "steps": each}}


def run_model(program, cell, table, part="timed_runs", sample=0):
    """Returns a part of the report. Different samples share no seed."""
    with tempfile.TemporaryDirectory() as directory:
        path = pathlib.Path(directory) / "cell.yaml"
        path.write_text(json.dumps(scenario(cell, table), indent=2))
        # `check` recovers a sixth as many runs as it makes, and at most 30.
        runs = 180 if part == "recovery" else 60 if cell.slots >= 1000 else 100
        command = [program, "check", path, "--delays", "0", "--runs", str(runs),
                   "--seed", str(1 + sample * runs), "--json"]
        output = subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout
    return json.loads(output)[part]


def interval(k, n):
    """The 95 % Clopper-Pearson interval for k of n, to a tenth of a point."""

    def is_plausible(p):
        terms = [math.comb(n, i) * p**i * (1 - p) ** (n - i) for i in range(n + 1)]
        return min(sum(terms[: k + 1]), sum(terms[k:])) >= 0.025

    shares = [i / 1000 for i in range(1001) if is_plausible(i / 1000)]
    return shares[0], shares[-1]


def is_close(share, k, n, difference):
    low, high = interval(k, n)
    return low <= share <= high or round(abs(share - k / n), 9) <= difference


def compare_damage(program, results, cells):
    # judge_damage() creates no key, and reads only in the moving slots.
    parts = ("slots_without_owner", "keys_lost", "keys_unreadable", "writes_lost")
    misses, errors = 0, 0
    print(f"{'Cell':<30}{'Real servers':>15}{'95 % interval':>16}{'Model':>18}")
    for name, cell in cells.items():
        k, n = (results["cells"][name][field] for field in ("damaged", "trials"))
        model = run_model(program, cell, results["conditions"])
        damaged, runs = max(model["extent"][part]["runs"] for part in parts), model["runs"]
        (low, high), share = interval(k, n), damaged / runs
        is_miss = not is_close(share, k, n, MAX_DIFFERENCE)
        is_error = damaged > 0 if cell.control else damaged == 0 and 5 * k >= n
        misses, errors = misses + is_miss, errors + is_error
        note = "  WRONG" if is_error else "  differs" if is_miss else ""
        print(f"{name:<30}{k:>4} of {n:<3}{k / n:>4.0%}{low:>8.0%} to {high:>4.0%}"
              f"{damaged:>6} of {runs:<3}{share:>5.0%}{note}", flush=True)
    print(f"{len(cells) - misses} of {len(cells)} cells agree, and {errors} are wrong about zero")
    return misses <= MAX_MISSES and not errors


def compare_outcomes(program, results, cells):
    errors = 0
    print(f"{'Cell':<30}{'Real servers':>24}{'Model':>25}")
    for name, cell in cells.items():
        real, table = results["cells"][name], dict(results["conditions"])
        if cell.fields:
            table["key"] = f"{round(real['median_migrate_seconds'] * 1000)}ms"
        model = run_model(program, cell, table)
        counts = {outcome: each["runs"] for outcome, each in model["outcomes"].items()}
        counts["no outcome"] = model["runs"] - sum(counts.values())
        expected, actual = (max(each, key=each.get) for each in (real["outcomes"], counts))
        rows = [(name, f"{expected}, {real['outcomes'][expected]} of {real['trials']}",
                 f"{actual}, {counts[actual]} of {model['runs']}", expected == actual)]
        if cell.fields:
            waits = (real["median_unavailable_seconds"],
                     model["extent"]["unavailable_us"]["median"] / 1e6)
            rows.append(("  longest wait", *(f"{each:.3f} s" for each in waits),
                         max(waits) <= MAX_WAIT_RATIO * min(waits)))
        for label, left, right, agrees in rows:
            print(f"{label:<30}{left:>24}{right:>25}{'' if agrees else '  WRONG'}", flush=True)
        errors += not all(agrees for *_, agrees in rows)
    print(f"{len(cells) - errors} of {len(cells)} cells agree")
    return not errors


def compare_recoveries(program, results, cells):
    """Counts repairs of runs without an earlier loss, or for `fix` runs with all keys readable."""
    errors = 0
    print(f"{'Cell':<30}{'Real servers':>15}{'Model':>15}")
    for name, cell in cells.items():
        real = results["cells"][name]
        samples = [run_model(program, cell, results["conditions"], "recovery", sample)
                   for sample in range(FIX_SAMPLES if cell.recovery == "fix" else 1)]
        if cell.recovery == "resume":
            (model,) = samples
            k, n = real["repaired"], real["trials"] - real["outcomes_before"].get("data loss", 0)
            good, runs = model["resume"]["outcomes"]["done"], model["runs"] - model["lost_before"]
            agrees = n > 0 and runs > 0 and min(k / n, good / runs) >= MIN_REPAIRED
        else:
            k, n = real["all_keys_readable"], real["trials"]
            good = sum(model["fix"]["all_keys_readable"] for model in samples)
            runs = sum(model["runs"] for model in samples)
            agrees = runs > 0 and is_close(good / runs, k, n, MAX_FIX_DIFFERENCE)
        errors += not agrees
        print(f"{name:<30}{f'{k} of {n}':>15}{f'{good} of {runs}':>15}"
              f"{'' if agrees else '  WRONG'}", flush=True)
    print(f"{len(cells) - errors} of {len(cells)} cells agree")
    return not errors


def compare_windows(program, results, cells, servers):
    misses = 0
    print(f"Runs with {', '.join(outcomes.NAMES)}")
    print(f"{'Cell':<44}{'Real servers':<22}{'Model':<24}{'Simulated binary' * bool(servers)}")
    for name, cell in cells.items():
        real = results["cells"][name]
        counts = [real["outcomes"].get(outcome, 0) for outcome in outcomes.NAMES]
        file = scenario(cell, real["conditions"])
        backends = [outcomes.count_in_scenario(program, file, outcomes.MODEL_RUNS)]
        if servers:
            backends.append(outcomes.count_in_scenario(program, file, outcomes.BINARY_RUNS,
                                                       "--server", servers[cell.dialect]))
        differs = any(outcomes.differ(counts, each) for each in backends)
        misses += differs
        print(f"{name:<44}{counts!s:<22}{''.join(f'{each!s:<24}' for each in backends)}"
              f"{'differs' * differs}".rstrip(), flush=True)
    print(f"{len(cells) - misses} of {len(cells)} cells agree")
    return misses <= MAX_MISSES


def compare(program, names, servers):
    results, agrees = json.loads(RESULTS.read_text()), True
    for function, group in ((compare_damage, DAMAGE_CELLS), (compare_outcomes, OUTCOME_CELLS),
                            (compare_recoveries, RECOVERY_CELLS),
                            (functools.partial(compare_windows, servers=servers), WINDOW_CELLS)):
        if cells := {name: group[name] for name in names if name in group}:
            agrees &= function(program, results, cells)
    return 0 if agrees else 1


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", nargs="?")
    parser.add_argument("--servers", nargs=2, metavar=("REDIS_8", "VALKEY_9"))
    parser.add_argument("--trials", type=int, default=30)
    parser.add_argument("--cells", nargs="+", default=[""], metavar="TEXT",
                        help="only the cells whose names contain one of these texts")
    options = parser.parse_args()
    if not options.program and not options.servers:
        parser.error("expected PROGRAM, --servers or both")
    for text in options.cells:
        if not any(text in name for name in CELLS):
            parser.error(f"no cell's name contains '{text}'")
    names = [name for name in CELLS if any(text in name for text in options.cells)]
    servers = dict(zip((REDIS, VALKEY), options.servers or ()))
    if options.program:
        return compare(options.program, names, servers)
    if busy := [name for name in names if name not in WINDOW_CELLS]:
        run_trials(servers, busy, options.trials)
    if idle := [name for name in names if name in WINDOW_CELLS]:
        run_window_trials(servers, idle, options.trials)
    return 0


if __name__ == "__main__":
    sys.exit(main())
