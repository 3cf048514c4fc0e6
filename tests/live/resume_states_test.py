"""Runs docs/howto/resume.py on server binaries in virtual time.

The oracle for the generated states is the servers' own DEBUG DIGEST-VALUE, which also sees the keys
that a node hides. The saved file is read by the server's redis-cli, as the guide says.
"""

import binascii
import collections
import contextlib
import dataclasses
import itertools
import json
import random
import re
import subprocess
import sys
import time
import types

import pytest

import servers
from harness import ROOT, SEED, wait_until

SCRIPT = ROOT / "docs/howto/resume.py"
NAMES = [b"", b"a b", b"a\r\nb", b"\0\xff", b"'\"\\", b"\x1b[2J", *(b"%d" % i for i in range(6))]
TAGS = {binascii.crc_hqx(b"%d" % i, 0) % servers.SLOTS: b"{%d}" % i for i in range(200)}


def load_script(*replacements):
    """Returns the script as a module, with each pair of texts replaced."""
    source = SCRIPT.read_text(encoding="utf-8")
    for old, new in replacements:
        assert source.count(old) == 1, old
        source = source.replace(old, new)
    module = sys.modules["resume"] = types.ModuleType("resume")
    exec(compile(source, SCRIPT, "exec"), module.__dict__)
    return module


def run_script(script, control, directory, *args):
    """Returns the exit status. The script's sleeps advance the clock of the cluster."""
    script.time = types.SimpleNamespace(
        sleep=lambda seconds: control.advance(f"{round(seconds * 1000)}ms"),
        monotonic=lambda: 0, strftime=time.strftime)
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(directory)
        patch.setattr(sys, "argv", ["resume.py", *args])
        return script.main()


def read_digests(node, database, keys):
    """Returns the database, name and digest of those of the keys that the node has."""
    assert node("SELECT", database) == "OK"
    digests = node("DEBUG", "DIGEST-VALUE", *keys)
    return {(database, key, digest) for key, digest in zip(keys, digests) if digest != "0" * 40}


@dataclasses.dataclass
class Move:
    slot: int
    source: str  # A shard has the name of its first master.
    destination: str
    stage: str


class State:
    """A random cluster whose reshards have stopped. It knows what has really happened."""

    STAGES = ["importing", "open", "half", "half", "copied", "copied", "moved", "taken", "told",
              "source first"]

    def __init__(self, control, databases, generator):
        self.control, self.databases, self.random = control, databases, generator
        self.nodes = {name: self.connect(name) for name in control.nodes}  # the running ones
        self.ids = {name: node.id for name, node in self.nodes.items()}
        self.shards = [name for name in self.nodes if len(name) == 1]
        self.slots = {shard: self.random.sample(sorted(self.nodes[shard].claims() & {*TAGS}), 3)
                      for shard in self.shards}
        self.keys = [TAGS[slot] + name
                     for slots in self.slots.values() for slot in slots for name in NAMES]
        self.moves, self.events, self.dead_shard = [], [], None

    def connect(self, name):
        return servers.Node(int(self.control.nodes[name].split(":")[1]))

    def find_master(self, shard):
        return next(name for name, node in self.nodes.items()
                    if name[0] == shard and node("ROLE")[0] == "master")

    def call(self, shard, *args):
        reply = self.nodes[self.find_master(shard)](*args)
        assert not str(reply).startswith("-"), (shard, args, reply)
        return reply

    def setslot(self, shard, move, action, peer):
        self.call(shard, "CLUSTER", "SETSLOT", move.slot, action, self.ids[self.find_master(peer)])

    def write(self, node, key):
        value = self.random.randbytes(8)
        node(*self.random.choice([("SET", key, value), ("HSET", key, value, 1),
                                  ("RPUSH", key, value), ("SET", key, value, "EX", 10**6)]))

    def load_keys(self):
        for shard, slots in self.slots.items():
            filled = [slot for slot in slots if self.random.random() > 0.15]
            for database in self.databases:
                self.call(shard, "SELECT", database)
                for slot, name in itertools.product(filled, NAMES):
                    self.write(self.nodes[shard], TAGS[slot] + name)

    def migrate(self, move, share, *options):
        port = self.nodes[self.find_master(move.destination)].port
        for database in self.databases:
            keys = [TAGS[move.slot] + name for name in NAMES if self.random.random() < share]
            self.call(move.source, "SELECT", database)
            self.call(move.source, "MIGRATE", "127.0.0.1", port, "", database, 1000, *options,
                      "KEYS", TAGS[move.slot] + b"absent", *keys)

    def begin_move(self, stage):
        source, destination = self.random.sample(self.shards, 2)
        move = Move(self.slots[source][len(self.moves)], source, destination, stage)
        self.moves.append(move)
        self.setslot(destination, move, "IMPORTING", source)
        if stage != "importing":
            self.setslot(source, move, "MIGRATING", destination)
        if stage not in ("importing", "open"):
            self.migrate(move, 0.5 if stage in ("half", "copied") else 1)
        if stage == "copied":  # as after a timeout of MIGRATE
            self.migrate(move, 1, "COPY")
        for shard in {"taken": [destination], "told": [destination, source],
                      "source first": [source]}.get(stage, []):
            self.setslot(shard, move, "NODE", destination)
        self.control.settle()
        return move

    def crash(self, name):
        self.control.crash(name)
        del self.nodes[name]

    def lose_claim(self):
        """The destination crashes between steps 4 and 5, before its replica learns of the slot."""
        move = self.begin_move("moved")
        for other in self.nodes.keys() - {move.destination}:
            self.control.partition(move.destination, other)
        self.nodes[move.destination]("CLUSTER", "SETSLOT", move.slot, "NODE",
                                     self.ids[move.destination])
        self.setslot(move.source, move, "NODE", move.destination)
        self.crash(move.destination)
        self.events.append("lost claim")

    def inject_fault(self, shard):
        has_replica = shard + "1" in self.nodes
        kind = self.random.choice(["crash", "failover"] * has_replica + ["restart"])
        if shard not in self.nodes:
            return
        if kind == "failover":
            assert self.nodes[shard + "1"]("CLUSTER", "FAILOVER") == "OK"
        elif kind == "crash":
            self.crash(shard)
        else:
            self.crash(shard)
            self.restart(shard)
        self.events.append(f"{kind} of {shard}")

    def restart(self, name):
        self.control.restart(name)
        self.control.advance("1s")
        self.nodes[name] = self.connect(name)

    def settle(self):
        self.control.advance("12s")  # A manual failover can pause a master for 10 s.
        self.control.settle()

    def generate(self):
        self.load_keys()
        for _ in range(self.random.choice([0, 1, 1, 1, 2])):
            self.begin_move(self.random.choice(self.STAGES))
        if "A1" in self.nodes and self.random.random() < 0.3:
            self.lose_claim()
            self.settle()
        involved = sorted({each for move in self.moves for each in (move.source, move.destination)})
        for shard in self.random.sample(involved, min(len(involved), self.random.randint(0, 2))):
            self.inject_fault(shard)
            self.settle()
        for database in self.databases:  # Clients write, also to keys that look lost.
            keys = [TAGS[move.slot] + name for move in self.moves for name in NAMES
                    if self.random.random() < 0.3]
            for key, node in self.route(database, keys):
                node("ASKING")
                self.write(node, key)
        if self.random.random() < 0.12:
            self.dead_shard = self.random.choice(self.shards)
        self.settle()

    def route(self, database, keys):
        """Yields each key that a client can reach, with the node that serves it."""
        ports = {node.port: node for node in self.nodes.values()}
        for node in ports.values():
            node("SELECT", database)
        entry = next(node for node in ports.values() if node("ROLE")[0] == "master")
        for key in keys:
            node, is_asking = entry, False
            for _ in range(4):
                if is_asking:
                    node("ASKING")
                reply = node("TYPE", key)
                redirection = re.fullmatch(r"-(MOVED|ASK) \d+ .*:(\d+)", reply)
                if not redirection or int(redirection[2]) not in ports:
                    break
                node, is_asking = ports[int(redirection[2])], redirection[1] == "ASK"
            if not reply.startswith("-"):
                yield key, node

    def list_stored(self, nodes=None):
        """Returns the digests of the keys on these nodes, or on the running masters."""
        nodes = nodes or [node for node in self.nodes.values() if node("ROLE")[0] == "master"]
        return set().union(*(read_digests(node, database, self.keys)
                             for node in nodes for database in self.databases))

    def list_readable(self):
        readable = set()
        for database in self.databases:
            keys = collections.defaultdict(list)
            for key, node in self.route(database, self.keys):
                keys[node].append(key)
            for node, names in keys.items():
                readable |= read_digests(node, database, names)
        return readable

    def list_views(self):
        return [{node: (line[3], line[8:]) for node, line in each.local_view().items()}
                for each in self.nodes.values()]

    def is_healthy(self):
        views = self.list_views()  # An open slot appears in only one of them.
        return all(view == views[0] for view in views) and all(
            node.info("cluster_state") == "ok" for node in self.nodes.values())

    def name_move(self, slot, shard):
        return ["--slot", str(slot), "--to", self.control.nodes[self.find_master(shard)]]


class Trial:
    """Runs the script on one state, and asserts what it promises."""

    def __init__(self, state, script, restore, directory, capsys):
        self.state, self.script, self.restore = state, script, restore
        self.directory, self.capsys = directory, capsys

    def run(self, *args):
        state = self.state
        entry = state.control.nodes[state.random.choice(sorted(state.nodes))]
        views, stored, readable = state.list_views(), state.list_stored(), state.list_readable()
        status = run_script(self.script, state.control, self.directory, entry, *args)
        self.output = "".join(self.capsys.readouterr())
        context = self.context = f"{state.moves}\n{state.events}\n{args}\n{self.output}"
        is_healthy = state.is_healthy()
        state.settle()
        saved = state.list_stored([self.restore(self.directory.glob("replaced-keys-*"))])
        assert not stored - state.list_stored() - saved, f"a value is gone: {context}"
        assert not readable - state.list_readable(), f"a key is unreadable: {context}"
        assert status in (0, 2), context
        if status == 2 or "--apply" not in args:
            assert (views, stored) == (state.list_views(), state.list_stored()), context
        else:
            assert is_healthy, context
        assert "\x1b" not in self.output
        return status

    def give_random_arguments(self):
        state = self.state
        slots = [slot for slots in state.slots.values() for slot in slots]
        slot = state.random.choice(slots + [move.slot for move in state.moves] * 4)
        return self.run("--apply", *state.name_move(slot, state.random.choice(state.shards)))

    def check_dead_shard(self):
        """No argument may take the slots of a shard whose keys are only on disk."""
        state = self.state
        master = state.find_master(state.dead_shard)
        line = state.nodes[master].local_view()[state.ids[master]]
        ranges = [column for column in line[8:] if column[0] != "["]
        tags = tuple(TAGS[slot] for slot in TAGS.keys() & servers.parse_slots(line))
        keys = {each for each in state.list_stored([state.nodes[master]])
                if each[1].startswith(tags)}
        for name in [name for name in state.nodes if name[0] == state.dead_shard]:
            state.crash(name)
        state.settle()
        other = state.random.choice([shard for shard in state.shards if shard != state.dead_shard])
        every_slot = [word for each in ranges for word in state.name_move(each, other)]
        assert self.run("--apply") == self.run("--apply", *every_slot) == 2, self.output
        state.restart(master)
        state.settle()
        assert keys <= state.list_stored()

    def check(self):
        """Returns the kinds of case that the state has had."""
        state = self.state
        if state.dead_shard:
            self.check_dead_shard()
            return ["dead shard"]
        names = {each[:2] for each in state.list_stored()}
        kinds = ["healthy"] * state.is_healthy() + ["several sources"] * (
            len({move.source for move in state.moves}) > 1)
        self.run()
        if state.random.random() < 0.5:
            kinds += ["wrong arguments refused"] * (self.give_random_arguments() == 2)
        # The operator names the moves that the script asks for, and those whose keys are missing.
        arguments, unnamed = [], list(state.moves)
        while True:
            is_refused = self.run("--apply", *arguments) == 2
            missing = {key for _, key in names - {each[:2] for each in state.list_readable()}}
            if not is_refused and not missing:
                break
            named = [move for move in unnamed if (
                "--slot" in self.output and re.search(rf"\b{move.slot}\b", self.output)
                if is_refused else any(key.startswith(TAGS[move.slot]) for key in missing))]
            assert named, f"not repaired: {self.context}"
            kinds.append("asked" if is_refused else "no mark")
            for move in named:
                arguments += state.name_move(move.slot, move.destination)
                unnamed.remove(move)
        return kinds + ["saved"] * any(self.directory.iterdir()) + state.events


@pytest.fixture
def restore(live_options, tmp_path):
    """A function that empties a standalone server, restores files on it, and returns it."""
    port = servers.find_port()
    command = [live_options.server, "--port", str(port), "--bind", "127.0.0.1", "--save", "",
               "--enable-debug-command", "yes"]
    cli = [live_options.tool, "-p", str(port)]

    def restore_files(paths):
        assert node("FLUSHALL") == "OK"
        for path in paths:
            assert path.stat().st_mode & 0o777 == 0o600
            assert set(subprocess.check_output(cli, input=path.read_bytes()).split()) == {b"OK"}
        return node

    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.DEVNULL) as process:
        try:
            wait_until(lambda: subprocess.run([*cli, "PING"], capture_output=True).returncode == 0)
            node = servers.Node(port)
            yield restore_files
        finally:
            process.kill()


@pytest.fixture
def generate_trials(slotlab, live_options, restore, tmp_path, capsys):
    """A function that yields a Trial of a script for each of some generated states."""
    databases = [0, 2] if live_options.dialect.startswith("valkey") else [0]

    def serve(masters, replicas):
        path = tmp_path / "cluster.yaml"
        path.write_text(json.dumps({
            "title": "t", "cluster": {"masters": masters, "replicas": replicas},
            "servers": {"node-timeout-ms": 2000,
                        "options": {"cluster-databases": 3} if len(databases) > 1 else {}}}))
        return slotlab.serve(path, "--server", live_options.server, "--manual-clock")

    def generate(script, count):
        for number, control in zip(range(count), itertools.cycle(clusters)):
            control.reset()
            state = State(control, databases, random.Random(f"{SEED}/{number}"))
            state.generate()
            (directory := tmp_path / str(number)).mkdir()
            yield Trial(state, script, restore, directory, capsys)

    with contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(serve(*size)) for size in [(3, 1), (4, 1), (3, 0)]]
        yield generate


def test_generated_states(generate_trials, pytestconfig):
    count = pytestconfig.getoption("scenarios") or 20
    trials = generate_trials(load_script(), count)
    kinds = collections.Counter(kind for trial in trials for kind in trial.check())
    print(kinds)
    if count >= 200:  # Each has a share of at least 7 %, so a false alarm is below 1e-6.
        assert {"healthy", "several sources", "dead shard", "wrong arguments refused", "saved",
                "lost claim"} <= kinds.keys()


PLANTED_BUGS = {
    # Like the script that this one has replaced, it overlooks a master and takes its slots.
    "takes a slot": [
        ("            owner = snapshot.find_claimant(slot)\n",
         "            owner = None if slot in requests else snapshot.find_claimant(slot)\n"),
        ("            check_keys(snapshot, move)\n", ""),
        ("if move.slot in interrupted or move.needs_migration]", "]"),
        ("        if not is_ready:\n", "        if False:\n")],
    "saves nothing": [('self.file.write(f"RESTORE', 'str(f"RESTORE')],
}


@pytest.mark.parametrize("bug", PLANTED_BUGS)
def test_a_planted_bug_is_found(generate_trials, bug):
    """Each loses a value in over 2 % of the states, so a false alarm is below 1e-6."""
    for trial in generate_trials(load_script(*PLANTED_BUGS[bug]), 1000):
        try:
            trial.check()
        except AssertionError as error:
            if "a value is gone" in str(error):
                return
    pytest.fail("no state has lost a value")


def test_the_advice_for_a_new_destination_that_crashes(slotlab, live_options, write_file, capsys):
    """Redis does not replace a master without slots, and its replica has the only copies."""
    path = write_file("""title: t
cluster:
  A: {slots: [0-5460], keys: {3300: ["{b}1", "{b}2"]}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  D: {keys: {3300: ["{b}3"]}}
  D1: {replica-of: D}
views: {A: {migrating: {3300: D}}, D: {importing: {3300: A}}}
servers: {node-timeout-ms: 2000}
""")
    with slotlab.serve(path, "--server", live_options.server, "--manual-clock") as control:
        heir = servers.Node(int(control.nodes["D1"].split(":")[1]))
        args = [load_script(), control, path.parent, control.nodes["A"], "--apply",
                "--slot", "3300", "--to", heir.address]
        control.crash("D")
        if run_script(*args) == 2:
            assert "If a master is down" in " ".join(capsys.readouterr().err.split())
            assert heir("CLUSTER", "FAILOVER", "TAKEOVER") == "OK"
            assert run_script(*args) == 0
        assert heir("EXISTS", "{b}1", "{b}2", "{b}3") == "3"


# Slot 3300 was moving from A to B: the numbers of the keys on both, and the views.
OPEN = {"A": {"migrating": {3300: "B"}}, "B": {"importing": {3300: "A"}}}
INTERRUPTED_STATES = {
    "half-moved": ([1, 2, 3], [3, 4], OPEN),
    "only-step-1": ([1, 2], [], {"B": OPEN["B"]}),
    "no-owner": ([], [1, 2], {"A": {"owners": {3300: "B"}}, "B": OPEN["B"]}),
    "after-step-4": ([], [1, 2], {"A": OPEN["A"] | {"owners": {3300: "B"}},
                                  "B": {"owners": {3300: "B"}}}),
}


def make_test_command(live_options, write_file, state, replicas):
    """Returns the arguments of `slotlab test`, without the faults."""
    *numbers, views = INTERRUPTED_STATES[state]
    cluster = {name: {"slots": [slots], "epoch": epoch} for name, slots, epoch in
               [("A", "0-5460", 2), ("B", "5461-10922", 3 if state == "after-step-4" else 1),
                ("C", "10923-16383", 4)]}
    for name, each in zip("AB", numbers):
        cluster[name] |= {"keys": {3300: [f"{{b}}{number}" for number in each]}} if each else {}
    cluster |= {name + "1": {"replica-of": name} for name in "ABC" * replicas}
    path = write_file(json.dumps({"title": state, "cluster": cluster, "views": views,
                                  "servers": {"node-timeout-ms": 2000}}))
    return ["test", path, "--goal", "owner(3300) = B", "--rerun", "--server", live_options.server,
            "--json", "--timeout", "60s", "--", "env", "-C", "{directory}", sys.executable, SCRIPT,
            "{A}", "--apply"]


def run_test(slotlab, command, *options):
    result = slotlab.run(command[0], *options, *command[1:], timeout=None)
    assert result.returncode == 0, result.stdout[-5000:] + result.stderr
    return json.loads(result.stdout)


@pytest.mark.parametrize("state", INTERRUPTED_STATES)
def test_rerun_after_any_fault(slotlab, live_options, write_file, pytestconfig, state):
    sample = [] if pytestconfig.getoption("exhaustive") else ["--budget", 3000, "--seed", SEED]
    run_test(slotlab, make_test_command(live_options, write_file, state, 0), "--seeds", 1, *sample)


@pytest.mark.parametrize("state", INTERRUPTED_STATES)
def test_rerun_with_replicas(slotlab, live_options, write_file, pytestconfig, state):
    """A further failover is outside the script's promise, so only the script is interrupted."""
    command = make_test_command(live_options, write_file, state, 1)
    count = len(run_test(slotlab, command, "--seeds", 1, "--faults", 0)["commands"])
    numbers = range(1, count + 1)
    if not pytestconfig.getoption("exhaustive"):
        numbers = random.Random(SEED).sample(numbers, 2)
    for number in numbers:
        run_test(slotlab, command, "--inject", f"{number} abort after")
