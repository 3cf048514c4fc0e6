"""What `slotlab test` says of `redis-cli --cluster reshard`, on real servers: five of its lines,
and two of `--cluster fix`.

Each server announces the port of a door before it. So every command of the tool passes here, and
the same fault can happen at the same command: what is left open must be the same.

usage: reshard_test.py SLOTLAB [--server redis-server] [--tool redis-cli]
"""

import argparse
import contextlib
import functools
import itertools
import json
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).parent / "findings"))
import servers  # noqa: E402

KEYS = [key for key in (f"k{i}" for i in range(200_000)) if servers.slot_of(key) == 0][:3]
SCENARIO = """title: Three masters
teaches: What a reshard leaves behind.
cluster:
  A: {slots: [0-5460], keys: {0: [%s]}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
check: {always: [owned]}
expect: {owned: holds}
""" % ", ".join(KEYS)

# B has one of the keys already.
OPEN = (SCENARIO.replace(KEYS[2] + "]", "]")
        .replace("10922]}", "10922], keys: {0: [%s]}}" % KEYS[2]) +
        "views: {A: {migrating: {0: B}}, B: {importing: {0: A}}}\n")

# The first command that begins so, and what happens there.
LINES = [("CLUSTER SETSLOT 0 importing", "kill after"),
         ("CLUSTER SETSLOT 0 migrating", "kill after"),
         ("MIGRATE", "kill after"),
         ("CLUSTER SETSLOT 0 node", "kill after"),
         ("CLUSTER SETSLOT 0 node", "lose")]


def raw_reply(stream):
    """One reply as it came, or nothing."""
    line = stream.readline()
    if line[:1] == b"$" and line[1:2] != b"-":
        return line + stream.read(int(line[1:]) + 2)
    if line[:1] == b"*":
        return line + b"".join(raw_reply(stream) for _ in range(int(line[1:])))
    return line


def restart(port):
    """The server keeps what it has, and all its connections close."""
    node = servers.Node(port)
    assert node("SAVE") == "OK"
    with contextlib.suppress(OSError):
        node("DEBUG", "RESTART")
    while socket.socket().connect_ex(("127.0.0.1", port)) != 0:
        time.sleep(0.02)


def pump(source, target):
    with contextlib.suppress(OSError):  # the other way has ended
        while data := source.recv(65536):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)


class Doors:
    """Before all servers: counts the tool's commands, and has one of them fail."""

    def __init__(self):
        self.commands, self.turn, self.fault, self.process = [], threading.Lock(), None, None

    def open(self, port):
        """The port of the door before the server at `port`."""
        listener = socket.create_server(("127.0.0.1", 0))

        def welcome():
            while True:
                client, _ = listener.accept()
                threading.Thread(target=self.serve, args=(client, port), daemon=True).start()
        threading.Thread(target=welcome, daemon=True).start()
        return listener.getsockname()[1]

    def serve(self, client, port):
        with client, socket.create_connection(("127.0.0.1", port)) as server:
            answers = server.makefile("rb")
            while data := client.recv(65536):
                words = data.split(b"\r\n")[2::2]
                if words[0] in (b"AUTH", b"SELECT"):  # another server, which brings keys
                    server.sendall(data)
                    threading.Thread(target=pump, args=(server, client), daemon=True).start()
                    return pump(client, server)
                with self.turn:
                    self.commands.append(" ".join(word.decode() for word in words[:4]))
                    begins, what = self.fault or ("nothing", "")
                    hit = self.commands[-1].lower().startswith(begins.lower())
                    if hit:
                        self.fault = None
                if hit and what.startswith("restart"):
                    return restart(port)
                server.sendall(data)
                answer = raw_reply(answers)
                if hit and what == "kill after":
                    self.process.kill()
                if hit:
                    return None
                client.sendall(answer)
            return None


class Cluster(servers.Cluster):
    """Three masters behind doors."""

    def __init__(self, options):
        super().__init__(options, 3)
        self.doors, self.addresses = Doors(), {}  # the proxy's address, by server port

    def settings(self, port):
        door = self.doors.open(port)
        self.addresses[port] = f"127.0.0.1:{door}"
        debug = ["--enable-debug-command", "local"]
        return ["--cluster-announce-port", str(door),
                *([] if self.options.dialect.startswith("redis-6") else debug)]

    def run_with(self, fault, *words):
        """Runs the tool; true if the fault has happened."""
        self.doors.fault = fault
        self.doors.process = subprocess.Popen(self.tool(*words), stdin=subprocess.DEVNULL,
                                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.doors.process.wait()
        return self.doors.fault is None

    def open_half(self):
        """As OPEN has it."""
        a, b = self.nodes[:2]
        for reply in (b("CLUSTER", "SETSLOT", 0, "IMPORTING", a.id),
                      a("CLUSTER", "SETSLOT", 0, "MIGRATING", b.id),
                      a("MIGRATE", "127.0.0.1", b.port, KEYS[2], 0, 5000)):
            assert reply == "OK", reply

    def all_settle(self):
        """Waits until all nodes, restarted ones too, have exchanged heartbeats."""
        for node in self.nodes:
            node.streams = threading.local()  # other connections
        for _ in range(2):  # a heartbeat may cause an UPDATE or a new epoch
            start = time.time() * 1000
            assert servers.until(lambda: all(
                int(line[5]) > start for node in self.nodes
                for line in node.table().values() if line[0] != node.id), 60)

    def violated(self):
        """The names of what is not as it should be, once the nodes have told each other all."""
        self.all_settle()
        own = [node.table()[node.id] for node in self.nodes]
        owners = {next((id for id, line in node.table().items()
                        if any(word.split("-")[0] == "0" for word in line[8:])), None)
                  for node in self.nodes}
        # Redis 8 hides orphaned keys from COUNTKEYSINSLOT. All keys are in slot 0.
        keys = [sum(map(int, re.findall(r":keys=(\d+)", node("INFO", "keyspace"))))
                for node in self.nodes]
        found = set()
        if any(word[0] == "[" for line in own for word in line[8:]):
            found.add("closed")
        if len(owners) > 1:
            found.add("agreed")
        if any(int(count) and 0 not in node.claims() for count, node in zip(keys, self.nodes)):
            found.add("no-stray-key")
        if not any(0 in node.claims() for node in self.nodes):
            found.add("owned")
        if sum(map(int, keys)) < len(KEYS):
            found.add("keys-kept")
        return found


def tool_words(address, source, target):
    return ["reshard", address, "--cluster-from", source, "--cluster-to", target,
            "--cluster-slots", "1", "--cluster-yes"]


def expected(options, scenario, begins, what, *words):
    """What is violated in the end, by `slotlab test`."""
    def runs(*more):
        done = subprocess.run([options.slotlab, "test", file.name, "--json", *more, "--dialect",
                               options.dialect, "--", options.tool, "--cluster", *words],
                              stdout=subprocess.PIPE, text=True, check=False)
        return json.loads(done.stdout)
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        file.write(scenario)
        file.flush()
        commands = [each["command"].lower() for each in runs("--faults", "0")["commands"]]
        number = next(n for n, text in zip(itertools.count(1), commands)
                      if text.startswith(begins.lower()))
        again = ["--again"] if words[0] == "fix" else []
        faults = [what.replace("restart", "crash"), what] if what.startswith("restart") else [what]
        run, = runs(*(f"--at={number} {each}" for each in faults), *again)["runs"]
        return set(run["violated"])


def compare(options, begins, what, tool):
    """Asserts that real servers end in the state that `slotlab test` predicts."""
    words = ["fix", "{A}"] if tool == "fix" else tool_words("{A}", "{A.id}", "{B.id}")
    virtual = expected(options, OPEN if tool == "fix" else SCENARIO, begins, what, *words)
    with Cluster(options) as cluster:
        a, b = cluster.nodes[:2]
        for key in KEYS:
            assert a("SET", key, "here") == "OK"
        if tool == "fix":
            cluster.open_half()
            assert cluster.run_with((begins, what), "fix", cluster.addresses[a.port])
            cluster.all_settle()
            cluster.run_with(None, "fix", cluster.addresses[a.port])
        else:
            assert cluster.run_with((begins, what),
                                    *tool_words(cluster.addresses[a.port], a.id, b.id))
        real = cluster.violated()
    assert real == virtual, f"model: {sorted(virtual)}, real servers: {sorted(real)}"
    return f"violated in both: {sorted(real)}"


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("slotlab")
    parser.add_argument("--server", default="redis-server")
    parser.add_argument("--tool", default="redis-cli")
    options = parser.parse_args()
    options.server = shutil.which(options.server)  # it starts again by its whole name
    banner = subprocess.check_output([options.server, "--version"], text=True).lower()
    options.dialect = "-".join(re.match(r"(\w+) server v=([\d.]+)", banner).groups())
    tried = [(*line, "reshard") for line in LINES]
    # B has forgotten the slot, and its key still lies there; the next fix sees nothing.
    tried.append(("CLUSTER SETSLOT 0 node", "kill after", "fix"))
    # B finds a key of a slot that nobody has, takes the slot, and deletes the key for A's claim.
    tried.append(("CLUSTER SETSLOT 0 node", "restart B", "fix"))
    return servers.run_cases({", ".join(each): functools.partial(compare, options, *each)
                              for each in tried})


if __name__ == "__main__":
    sys.exit(main())
