"""A cluster of ordinary servers with an interrupted reshard, and an operator of slotlab-resume.

The oracle for values is the servers' own DEBUG DIGEST-VALUE, which also sees hidden keys. Files are
read by a standalone server.
"""

import contextlib
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading

import pytest

import servers
from harness import HANG_SECONDS, ROOT, wait_until

GUIDE = ROOT / "docs/howto/interrupted-reshard.md"
SLOT = servers.key_slot("b")
NAMES = [*(b"%d" % i for i in range(30)), b"a b", b"a\nb\r\n", b"\0\xff", b"'\"\\", b"*", b"1) $x"]
KEYS = [b"{b}" + name for name in NAMES]
NODE_TIMEOUT = 1500  # ms

# Runs the built file. Its waits are for the default node timeout, which is ten times ours.
LAUNCHER = """import runpy, sys
sys.path.insert(0, path := sys.argv.pop(1))
import slotlab_resume.cluster
slotlab_resume.cluster.WAIT_SECONDS = 12
runpy.run_path(path, run_name="__main__")"""


def make_command(options):
    return [sys.executable, "-c", LAUNCHER, options.resume]


def setslot(node, *args, slot=SLOT):
    assert node("CLUSTER", "SETSLOT", slot, *args) == "OK"


def get_field(node, name):
    return re.search(rf"(?m)^{name}:(\S+)", node("INFO", "all"))[1]


def name_move(node, slot=SLOT):
    return "--slot", slot, "--to", node.address


def name_gone(node):
    return "--gone", node.address


def read_digests(node, database, keys):
    """Returns the database, name and digest of those of the keys that the node has."""
    assert node("SELECT", database) == "OK"
    digests = node("DEBUG", "DIGEST-VALUE", *keys)
    return {(database, key, digest) for key, digest in zip(keys, digests) if digest != "0" * 40}


def is_ready(options, port):
    command = [options.tool, "-p", str(port), "PING"]
    return subprocess.run(command, capture_output=True).stdout == b"PONG\n"


@contextlib.contextmanager
def run_standalone(options, directory, *args):
    """Yields a server without cluster mode."""
    port = servers.find_port()
    command = [options.server, "--port", str(port), "--bind", "127.0.0.1", "--save", "",
               "--enable-debug-command", "yes", *args]
    with subprocess.Popen(command, cwd=directory, stdout=subprocess.DEVNULL) as process:
        try:
            wait_until(lambda: process.poll() is not None or is_ready(options, port))
            yield servers.Node(port)
        finally:
            process.kill()


def restore_file(options, node, path):
    """Reads a file of saved keys with the server's redis-cli, as the guide says."""
    assert path.stat().st_mode & 0o777 == 0o600
    output = subprocess.check_output([options.tool, "-p", str(node.port)], input=path.read_bytes())
    assert set(output.split()) == {b"OK"}


class Relay(contextlib.ExitStack):
    """Forwards one connection to a node, and holds back the first command that has a marker.

    It stays connected to the node if its client exits, as a slow network would.
    """

    def __init__(self, node, marker):
        super().__init__()
        self.marker, self.held, self.released = marker, threading.Event(), threading.Event()
        self.listener = self.enter_context(socket.create_server(("127.0.0.1", 0)))
        self.server = self.enter_context(socket.create_connection(("127.0.0.1", node.port)))
        self.address = "%s:%d" % self.listener.getsockname()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        client = self.enter_context(self.listener.accept()[0])
        for each in (client, self.server):
            each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        threading.Thread(target=self.forward, args=(self.server, client), daemon=True).start()
        self.forward(client, self.server)

    def forward(self, source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 20):
                if target is self.server and self.marker in data:
                    self.held.set()
                    self.released.wait()
                target.sendall(data)

    def wait_for_command(self):
        assert self.held.wait(HANG_SECONDS)

    def release(self):
        self.released.set()


class Cluster(servers.Cluster):
    """Three masters, of which the first moves SLOT with KEYS in each database to the second."""

    def __init__(self, options, directory, replicas, settings):
        super().__init__(options, 3, replicas)
        self.directory = directory  # in which the program runs, and the operator keeps copies
        self.settings = settings  # of the nodes that start from now on
        self.databases = [1, 0] if options.dialect.startswith("valkey") else [0]
        self.keys = list(KEYS)  # those that the oracle looks at
        self.stopped, self.output = [], ""

    def server_args(self, _port):
        args = f"--cluster-node-timeout {NODE_TIMEOUT} --repl-diskless-sync-delay 0".split()
        args += ["--enable-debug-command", "yes"]
        return args + ["--cluster-databases", "2"] * (1 in self.databases) + self.settings.split()

    # ---- Setting up a state

    def load(self):
        self.wait_for_replicas()
        for _ in self.select_each(a := self.nodes[0]):
            assert a("MSET", *(word for key in KEYS for word in (key, key.hex()))) == "OK"

    def interrupt(self, moved=KEYS[:20], *options, destination=None):
        a, b = self.nodes[0], destination or self.nodes[1]
        self.load()
        setslot(b, "IMPORTING", a.id)
        setslot(a, "MIGRATING", b.id)
        for db in self.select_each(a):
            assert a("MIGRATE", "127.0.0.1", b.port, "", db, 5000, *options, "KEYS", *moved) == "OK"
        return list(self.nodes)

    def add_node(self, master=None):
        """Adds a master without slots, or a replica."""
        node = self.start(self.cleanup)
        for other in self.nodes:
            assert node("CLUSTER", "MEET", "127.0.0.1", other.port) == "OK"
        wait_until(lambda: not master or node("CLUSTER", "REPLICATE", master.id) == "OK")
        self.nodes.append(node)
        line = rf"{node.id} \S+ \S+ {master.id if master else '-'} "
        wait_until(lambda: all(re.search(line, each("CLUSTER", "NODES")) for each in self.nodes))
        wait_until(lambda: node.info("cluster_state") == "ok")
        self.wait_for_replicas()
        return node

    def drain_source(self):
        """Gives the other slots of the first master to the third, which has the greatest epoch."""
        a, _, c = self.nodes
        slots = a.claims() - {SLOT}
        assert c("MULTI") == "OK"
        assert c("CLUSTER", "DELSLOTS", *slots) == c("CLUSTER", "ADDSLOTS", *slots) == "QUEUED"
        assert c("EXEC") == ["OK", "OK"]
        assert servers.wait_until(lambda: a.claims() == {SLOT})
        self.settle()

    def plant_keys(self, node, *keys, slot=SLOT):
        """Leaves keys on a master that does not own their slot."""
        setslot(node, "IMPORTING", self.nodes[0].id, slot=slot)
        for _ in self.select_each(node):
            for key in keys:
                assert node("ASKING") == node("SET", key, "stray") == "OK"
        setslot(node, "STABLE", slot=slot)
        self.keys += keys

    def select_each(self, node):
        for db in self.databases:
            assert node("SELECT", db) == "OK"
            yield db

    def wait_for_replicas(self):
        assert servers.wait_until(
            lambda: not any("link_status:down" in node("INFO") for node in self.nodes))

    def wait_for_promotion(self, heir, waits_for_replicas=True):
        assert servers.wait_until(
            lambda: all("master" in node.local_view()[heir.id][2] for node in self.nodes))
        if waits_for_replicas:
            self.wait_for_replicas()

    def fail_over(self, heir):
        master = heir.local_view()[heir.id][3]
        assert heir("CLUSTER", "FAILOVER") == "OK"
        assert servers.wait_until(
            lambda: all("slave" in node.local_view()[master][2] for node in self.nodes))
        self.wait_for_promotion(heir)

    def kill(self, node, waits=True):
        """Kills a node, by default once its replicas have all that it has."""
        if waits:
            offset = int(get_field(node, "master_repl_offset"))
            assert servers.wait_until(lambda: all(
                int(each) >= offset for each in re.findall(r",offset=(\d+)", node("INFO"))))
        node.process.kill()
        node.process.wait()
        self.nodes.remove(node)
        self.stopped.append(node)

    def restart(self, node):
        self.stopped.remove(node)
        self.nodes.append(node := self.launch(self.cleanup, node.port, node.directory))
        return node

    def freeze(self, node):
        node.process.send_signal(signal.SIGSTOP)
        self.nodes.remove(node)

    def thaw(self, node):
        node.process.send_signal(signal.SIGCONT)
        self.nodes.append(node)

    # ---- The operator

    def start_program(self, *args, address=None, **options):
        command = [*make_command(self.options), address or self.nodes[-1].address, *map(str, args)]
        return subprocess.Popen(command, cwd=self.directory, text=True, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, **options)

    def finish_program(self, process, status):
        """Sets self.output, and returns it in one line."""
        self.output = process.stdout.read()
        print(self.output)
        assert status in (process.wait(HANG_SECONDS), None) and "Traceback" not in self.output
        return " ".join(self.output.split())

    def resume(self, *args, status=0, **options):
        """Returns the output in one line. Unless it has begun a repair, nothing may change."""
        before = self.list_state()
        text = self.finish_program(self.start_program(*args, **options), status)
        if status == 2 or "--apply" not in args:
            assert self.list_state() == before
        return text

    def find_node(self, address):
        return next(node for node in self.nodes + self.stopped if node.address == address)

    def copy_directory(self, node):
        number = len(list(self.directory.glob(f"copy-{node.port}-*")))
        shutil.copytree(node.directory, self.directory / f"copy-{node.port}-{number}",
                        ignore=shutil.ignore_patterns("*tmp-*", "temp-*"))  # They come and go.

    def run_shell(self, lines):
        """Runs commands of the guide or of the program, on a free port. Returns their output."""
        port, output = servers.find_port(), ""
        path = os.path.dirname(self.options.server) + os.pathsep + os.environ["PATH"]
        options = {"cwd": self.directory, "env": os.environ | {"PATH": path}, "shell": True}
        for line in (line.replace("7777", str(port)) for line in lines):
            if line.endswith("&"):
                process = subprocess.Popen(f"exec {line[:-1]} >/dev/null", **options)
                self.cleanup.callback(process.wait)
                self.cleanup.callback(process.kill)
                wait_until(lambda: process.poll() is not None or is_ready(self.options, port))
            else:
                output += subprocess.check_output(line, text=True, **options)
        return output

    def follow(self, needed=None, unneeded=None, forgets=False):
        """Takes the steps that the last run has printed. Returns the replies to their commands.

        The arguments are the choices that those leave to the user. It starts no master.
        """
        keys = {"KEY-THAT-YOU-NEED": needed, "KEY-THAT-YOU-DO-NOT-NEED": unneeded}
        paragraphs = self.output.split("Stopped")[-1].split("\n\n")
        replies, members, node = [], [], None
        for paragraph, following in zip(paragraphs, [*paragraphs[1:], ""]):
            text = " ".join(paragraph.split())
            if match := re.match(r"1\. Copy the data directory of each node .*?\((.*?)\)", text):
                for member in (members := [*map(self.find_node, match[1].split(", "))]):
                    self.copy_directory(member)
            elif match := re.match(r"3\. Look at the copy .* above (\d+):", text):
                if self.has_later_writes(members[0], int(match[1]), following.strip("$ ")):
                    break
            elif "remove it from the cluster instead" in text and not forgets:
                break
            elif text.startswith("A destination without an append-only file"):
                break
            elif text.startswith("Once the others list it as a master"):
                self.wait_for_promotion(node, waits_for_replicas=False)
            elif text.startswith("$ ") and "-check-rdb" not in text:
                self.run_printed_shell(re.findall(r"(?m)^    \$ (.*)", paragraph))
            for address, line in re.findall(r"(?m)^    (\S+)> (.*)", paragraph):
                if None in (words := [keys.get(word, word) for word in shlex.split(line)]):
                    continue
                replies.append((node := self.find_node(address))(*words))
                assert not str(replies[-1]).startswith("-"), (line, replies[-1])
                if words == ["SAVE"]:  # The text before it asks for a second copy.
                    self.copy_directory(node)
        return replies

    def has_later_writes(self, master, offset, command):
        """Applies the printed test to the copy of a master."""
        copy = self.directory / f"copy-{master.port}-0"
        if (copy / "appendonlydir").exists() or not (copy / "dump.rdb").exists():
            return (copy / "appendonlydir").exists()
        command = command.replace("COPY/SNAPSHOT", f"{copy.name}/dump")
        output = self.run_shell([command + " || true"])
        return any(int(each) > offset for each in re.findall(r"'(\d+)'", output))

    def run_printed_shell(self, lines):
        if "COPY" not in lines[0]:
            name = f"saved-{len(list(self.directory.glob('*.rdb')))}"
            return self.run_shell(line.replace("NEW-FILE", name) for line in lines)
        for copy in sorted(self.directory.glob("copy-*[0-9]")):
            omitted = "" if (copy / "appendonlydir").exists() else "--appendonly yes"
            self.run_shell(line.replace("COPY", copy.name).replace(omitted, "") for line in lines)

    def start_master(self, node):
        """Takes the printed steps for a master whose copy is the best one."""
        assert f"start {node.address} with its files" in " ".join(self.output.split())
        if marks := re.search(r"(?m)^    (\[\d+-<-.*)", self.output):
            path = node.directory / "nodes.conf"
            path.write_text(re.sub("myself.*", rf"\g<0> {marks[1]}", path.read_text()))
        return self.restart(node)

    def list_copied_keys(self, node):
        """Returns the lines of the lists that follow() has made for a node."""
        return {line for path in self.directory.glob(f"copy-{node.port}-*.keys")
                for line in path.read_bytes().splitlines()}

    # ---- The oracle

    def list_state(self):
        return [({name: line[8:] for name, line in node.local_view().items()},
                 node("DEBUG", "DIGEST")) for node in self.nodes if node("ROLE")[0] == "master"]

    def read_values(self, node):
        return set().union(*(read_digests(node, db, self.keys) for db in self.databases))

    def read_data_file(self, path):
        """Returns the values in a snapshot, a directory of append-only files, or saved keys."""
        with tempfile.TemporaryDirectory() as scratch:
            if path.is_dir():
                shutil.copytree(path, pathlib.Path(scratch, "appendonlydir"))
            elif path.suffix == ".rdb":
                shutil.copy(path, pathlib.Path(scratch, "dump.rdb"))
            args = ["--appendonly", "yes"] * path.is_dir()
            with run_standalone(self.options, scratch, *args) as node:
                if path.suffix == ".redis":
                    restore_file(self.options, node, path)
                return self.read_values(node)

    def list_values(self):
        """Returns all values that a running node or any file has."""
        directories = [self.directory, *(node.directory for node in self.nodes + self.stopped)]
        paths = [path for directory in directories for name in ("*.rdb", "appendonlydir", "*.redis")
                 for path in directory.rglob(name)
                 if path.parent.name != "appendonlydir" and not path.name.startswith("temp-")]
        return set().union(*map(self.read_values, self.nodes), *map(self.read_data_file, paths))

    @contextlib.contextmanager
    def keep_values(self):
        """Asserts that no value that a node or a file has now is gone afterwards."""
        before = self.list_values()
        yield
        self.wait_for_replicas()
        wait_until(lambda: all(get_field(node, f"aof_rewrite_{state}") == "0"
                               for node in self.nodes for state in ("in_progress", "scheduled")))
        gone = len(before - self.list_values())
        assert gone == 0, "values are gone"

    def assert_moved(self, target, keys=KEYS):
        for node in self.nodes:
            slots = servers.parse_slots(node.local_view()[target.id])
            assert SLOT in slots and SLOT + 1 not in slots and "[" not in node("CLUSTER", "NODES")
        for _ in self.select_each(target):
            assert target("MGET", *keys) == [key.hex() for key in keys]


@pytest.fixture
def start(live_options, tmp_path):
    """A function that starts a Cluster, given the number of masters with a replica."""
    with contextlib.ExitStack() as stack:
        yield lambda replicas=0, settings="": stack.enter_context(
            Cluster(live_options, tmp_path, replicas, settings))
