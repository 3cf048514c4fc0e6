"""Runs slotlab-resume on server binaries in virtual time.

The oracle for the generated states is the servers' own DEBUG DIGEST-VALUE, which also sees the keys
that a node hides. The saved file is read by the server's redis-cli, as the guide says.
"""

import binascii
import collections
import contextlib
import dataclasses
import importlib
import itertools
import json
import random
import re
import sys
import time
import types

import pytest

import servers
from harness import ROOT, SEED
from resume_cluster import read_digests, restore_file, run_standalone

PACKAGE_NUMBERS = itertools.count()
NAMES = [b"", b"a b", b"a\r\nb", b"\0\xff", b"'\"\\", b"\x1b[2J", *(b"%d" % i for i in range(6))]
TAGS = {binascii.crc_hqx(b"%d" % i, 0) % servers.SLOTS: b"{%d}" % i for i in range(200)}


def load_program(directory, *replacements):
    """Returns the main module of a copy of the program, in which each pair of texts is replaced."""
    package = directory / f"resume_{next(PACKAGE_NUMBERS)}"
    package.mkdir()
    sources = {path.name: path.read_text("utf-8") for path in (ROOT / "tools/resume").glob("*.py")}
    for old, new in replacements:
        assert sum(source.count(old) for source in sources.values()) == 1, old
        sources = {name: source.replace(old, new) for name, source in sources.items()}
    for name, source in sources.items():
        (package / name).write_text(source, "utf-8")
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(directory)
        importlib.import_module(f"{package.name}.repair")
        return importlib.import_module(f"{package.name}.main")


def run_program(program, control, directory, *args):
    """Returns the exit status. The program's sleeps advance the clock of the cluster."""
    clock = types.SimpleNamespace(
        sleep=lambda seconds: control.advance(f"{round(seconds * 1000)}ms"),
        monotonic=lambda: 0, strftime=time.strftime)
    with pytest.MonkeyPatch.context() as patch:
        for name, module in list(sys.modules.items()):
            if name.startswith(program.__package__ + ".") and hasattr(module, "time"):
                patch.setattr(module, "time", clock)
        patch.chdir(directory)
        patch.setattr(sys, "argv", ["slotlab-resume", *args])
        return program.main("test")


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

    def __init__(self, control, databases, has_files, generator):
        self.control, self.databases, self.random = control, databases, generator
        self.has_files = has_files
        self.nodes = {name: self.connect(name) for name in control.nodes}  # the running ones
        self.ids = {name: node.id for name, node in self.nodes.items()}
        self.shards = [name for name in self.nodes if len(name) == 1]
        self.slots = {shard: self.random.sample(sorted(self.nodes[shard].claims() & {*TAGS}), 3)
                      for shard in self.shards if self.nodes[shard].claims()}
        self.keys = [TAGS[slot] + name
                     for slots in self.slots.values() for slot in slots for name in NAMES]
        self.moves, self.events, self.dead_shard = [], [], None
        self.stopped_replica = ""  # is down during the reshard, and restarts afterwards
        self.last_values = {}  # by name: those of a master when it crashed
        self.last_imports = {}  # by name: the slots that it was importing then
        self.unsaved = set()  # the masters whose nodes.conf may lack their last changes
        self.gone = set()  # the nodes that the user has declared gone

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
        source, destination = self.random.sample(sorted(self.slots), 2)
        if (new := self.shards[-1]) not in self.slots and self.random.random() < 0.8:
            destination = new
            self.events.append("new destination")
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

    def crash(self, name, *options):
        if self.nodes[name]("ROLE")[0] == "master":
            self.last_values[name] = self.list_stored([self.nodes[name]])
            view = self.nodes[name]("CLUSTER", "NODES")
            self.last_imports[name] = set(re.findall(r"\[(\d+)-<-", view))
        self.control.crash(name, *options)
        del self.nodes[name]

    def lose_claim(self):
        """The destination crashes after step 4, before its replica learns of the slot."""
        move = self.begin_move("moved")
        is_empty = not any(key.startswith(TAGS[move.slot]) for _, key, _ in self.list_stored())
        if is_empty and len(self.moves) > 1:
            self.gone.add(move.destination)  # The other move hides this; see "Before you start".
        for other in self.nodes.keys() - {move.destination}:
            self.control.partition(move.destination, other)
        self.nodes[move.destination]("CLUSTER", "SETSLOT", move.slot, "NODE",
                                     self.ids[move.destination])
        if self.random.random() < 0.6:
            self.setslot(move.source, move, "NODE", move.destination)
        # Without a loss of power, its last packets still arrive, and announce its new epoch.
        if loses_power := self.random.random() < 0.5:
            self.unsaved.add(move.destination)
        self.crash(move.destination, *["power-loss"] * loses_power)
        for other in self.nodes:
            self.control.heal(move.destination, other)
        self.events.append("lost claim")

    def inject_fault(self, shard):
        has_replica = shard + "1" in self.nodes
        kind = self.random.choice(["crash", "failover"] * has_replica + ["restart"])
        if shard not in self.nodes:
            return
        if shard == self.stopped_replica[:1]:  # A replica that has restarted is not elected.
            self.crash(shard)
            kind = "crash with a restarted replica"
            self.restart(self.stopped_replica)
        elif kind == "failover":
            assert self.nodes[shard + "1"]("CLUSTER", "FAILOVER") == "OK"
        elif kind == "crash":
            self.crash(shard)
        else:
            self.crash(shard)
            self.restart(shard)
        self.events.append(f"{kind} of {shard}")

    def restart(self, name):
        self.gone.discard(name)
        self.control.restart(name)
        self.control.advance("1s")
        self.nodes[name] = self.connect(name)

    def revive(self, name):
        """Restarts a node. It hears last from its own shard, and first from a source, if any."""
        sources = [move.source for move in self.moves if move.destination == name[0]]
        first = self.random.choice(sources or self.shards)
        late = [other for other in self.nodes if other[0] != first or other[0] == name[0]]
        for other in late:
            self.control.delay(name, other, "100ms")
        self.restart(name)
        self.settle()
        for other in late:
            getattr(self.control, "end-delay")(name, other)

    def settle(self):
        self.control.advance("12s")  # A manual failover can pause a master for 10 s.
        self.control.settle()

    def generate(self):
        self.load_keys()
        if "A1" in self.nodes and self.random.random() < 0.4:
            self.settle()
            self.stopped_replica = self.random.choice(self.shards) + "1"
            self.crash(self.stopped_replica)
            self.settle()
        for _ in range(self.random.choice([0, 1, 1, 1, 2])):
            self.begin_move(self.random.choice(self.STAGES))
        if "A1" in self.nodes and not self.stopped_replica and self.random.random() < 0.4:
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
        if self.has_files and not self.list_dead_masters() and self.random.random() < 0.2:
            self.dead_shard = self.random.choice(sorted(self.slots))
        self.settle()
        if self.stopped_replica and self.stopped_replica not in self.nodes:
            self.restart(self.stopped_replica)  # It may still be synchronizing.
            self.events.append("restarted replica")

    def list_dead_masters(self):
        """Returns the crashed masters that no replica has replaced."""
        return [shard for shard in self.shards if shard not in self.nodes and (
            shard + "1" not in self.nodes or self.nodes[shard + "1"]("ROLE")[0] != "master")]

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

    def list_views(self, omitted=""):
        return [{node: (line[3], line[8:]) for node, line in each.local_view().items()}
                for name, each in self.nodes.items() if name != omitted]

    def is_healthy(self):
        views = self.list_views()  # An open slot appears in only one of them.
        return all(view == views[0] for view in views) and all(
            node.info("cluster_state") == "ok" for node in self.nodes.values())

    def name_move(self, slot, shard):
        return ["--slot", str(slot), "--to", self.control.nodes[self.find_master(shard)]]


class Trial:
    """Runs the program on one state, and asserts what it promises."""

    def __init__(self, state, program, restore, directory, capsys):
        self.state, self.program, self.restore = state, program, restore
        self.directory, self.capsys = directory, capsys

    def run(self, *args):
        state = self.state
        args += tuple(word for name in sorted(state.gone)
                      for word in ("--gone", state.control.nodes[name]))
        entry = state.control.nodes[state.random.choice(sorted(state.nodes))]
        views = state.list_views(state.stopped_replica)  # Its own is still changing.
        stored, readable = state.list_stored(), state.list_readable()
        status = run_program(self.program, state.control, self.directory, entry, *args)
        self.output = "".join(self.capsys.readouterr())
        context = self.context = f"{state.moves}\n{state.events}\n{args}\n{self.output}"
        is_healthy = state.is_healthy()
        state.settle()
        saved = state.list_stored([self.restore(self.directory.glob("replaced-keys-*"))])
        assert not stored - state.list_stored() - saved, f"a value is gone: {context}"
        assert not readable - state.list_readable(), f"a key is unreadable: {context}"
        if status == 2 or "--apply" not in args:
            assert status in (0, 2), context
            assert views == state.list_views(state.stopped_replica), context
            assert stored == state.list_stored(), context
        elif status == 1:  # Nothing interrupts it, so it has met an obstacle that it knows.
            assert "has failed at" not in self.output and "\nAfter " not in self.output, context
        else:
            assert is_healthy, context
            assert state.list_stored() == state.list_readable(), f"a key is hidden: {context}"
            assert status == 3 or stored <= state.list_stored(), context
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

    def revive_masters(self):
        """Follows the advice for the masters that are down. Returns the kinds of advice."""
        state, kinds = self.state, []
        dead = state.list_dead_masters()
        assert not dead or self.run("--apply") == 2, self.context
        for name in dead:
            address, heir = state.control.nodes[name], state.control.nodes[name + "1"]
            text = " ".join(self.output.split())
            assert f"1. Copy the data directory of each node of this shard ({address}" in text, text
            if f"{heir}> CLUSTER FAILOVER TAKEOVER" in text:
                assert state.nodes[name + "1"]("CLUSTER", "FAILOVER", "TAKEOVER") == "OK"
                if state.random.random() < 0.5:  # Otherwise the user overlooks that part.
                    state.gone.add(name)
                kinds.append("promotion")
            elif name in state.unsaved:  # Its start needs the marks, which this test cannot add.
                tags = tuple(TAGS[int(slot)] for slot in re.findall(r"\[(\d+)-<-", text))
                assert all(key.startswith(tags) for _, key, _ in state.last_values[name]), text
                assert state.nodes[name + "1"]("CLUSTER", "FAILOVER", "TAKEOVER") == "OK"
                state.gone.add(name)
                kinds.append("promotion")
            else:  # A comparison would show that its file lacks nothing, or that no node has more.
                state.restart(name)
                kinds.append("comparison")
            state.settle()
            if state.has_files or kinds[-1] == "promotion":
                assert state.last_values[name] <= state.list_stored(), f"a value is gone: {text}"
        return kinds

    def settle_former_destinations(self):
        """Follows the advice for those that may return. Returns the kinds of choice."""
        state, kinds = self.state, []
        for name, address in state.control.nodes.items():
            advice = re.search(rf"(?s){address} (was|may have been) a destination.*?"
                               rf"--gone {address}", self.output)
            if not advice:
                continue
            # If no key has moved, the successor of a source looks like that of a destination.
            is_ambiguous = advice[1] != "was" and not any(
                "cmdstat_restore-asking" in node("INFO", "all") for node in state.nodes.values()
                if node("ROLE")[0] == "master")
            assert any(name[0] in (move.destination, move.source * is_ambiguous)
                       for move in state.moves), self.context
            marks = re.search(r"no mark (.*?) you can start it", " ".join(advice[0].split()))
            may_start = marks and state.last_imports[name] <= set(re.findall(r"\d+", marks[1]))
            if may_start and state.random.random() < 0.5:
                readable = state.list_readable()
                state.revive(name)
                assert readable <= state.list_readable(), f"a value is gone: {self.context}"
                kinds.append("rejoined")
            else:
                state.gone.add(name)
                kinds.append("declared gone")
        return kinds

    def start_remaining_nodes(self):
        """A repair has to outlast a supervisor that starts them. Returns the kinds of case."""
        state = self.state
        for move in state.moves:  # A client writes after the repair.
            for key, node in state.route(0, [TAGS[move.slot] + NAMES[-1]]):
                assert node("SET", key, "after the repair") == "OK"
        state.settle()
        readable = state.list_readable()
        down = sorted(state.ids.keys() - state.nodes.keys() - state.gone)
        for name in down:
            state.revive(name)
        assert readable <= state.list_readable(), f"a value is gone with {down}: {self.context}"
        return ["started after the repair"] * bool(down)

    def check(self):
        """Returns the kinds of case that the state has had."""
        state = self.state
        if state.dead_shard:
            self.check_dead_shard()
            return ["dead shard"]
        kinds = self.revive_masters()
        kinds += ["healthy"] * state.is_healthy() + ["several sources"] * (
            len({move.source for move in state.moves}) > 1)
        self.run()
        if state.random.random() < 0.5:
            kinds += ["wrong arguments refused"] * (self.give_random_arguments() == 2)
        # The operator names the moves that the program asks for.
        arguments, unnamed = [], list(state.moves)
        while self.run("--apply", *arguments) not in (0, 3):
            if choices := self.settle_former_destinations():
                kinds += choices
                continue
            named = [move for move in unnamed
                     if "--slot" in self.output and re.search(rf"\b{move.slot}\b", self.output)]
            assert named, f"not repaired: {self.context}"
            kinds.append("no mark" if "outside its slots" in self.output else "asked")
            for move in named:
                arguments += state.name_move(move.slot, move.destination)
                unnamed.remove(move)
        kinds += self.start_remaining_nodes()
        return kinds + ["saved"] * any(self.directory.iterdir()) + state.events


@pytest.fixture
def restore(live_options, tmp_path):
    """A function that empties a standalone server, restores files on it, and returns it."""

    def restore_files(paths):
        assert node("FLUSHALL") == "OK"
        for path in paths:
            restore_file(live_options, node, path)
        return node

    with run_standalone(live_options, tmp_path) as node:
        yield restore_files


NEW_SHARD = {"A": {"slots": ["0-5460"]}, "B": {"slots": ["5461-10922"]},
             "C": {"slots": ["10923-16383"]}, "D": {},
             **{name + "1": {"replica-of": name} for name in "ABCD"}}
# The cluster of each scenario, and whether its nodes have append-only files.
LAYOUTS = [({"masters": 3, "replicas": 1}, True), ({"masters": 4, "replicas": 1}, True),
           ({"masters": 3, "replicas": 0}, True), (NEW_SHARD, True), (NEW_SHARD, False)]


@pytest.fixture
def generate_trials(slotlab, live_options, restore, tmp_path, capsys):
    """A function that yields a Trial of a program for each of some generated states."""
    databases = [0, 2] if live_options.dialect.startswith("valkey") else [0]

    def serve(cluster, has_files):
        path = tmp_path / "cluster.yaml"
        path.write_text(json.dumps({
            "title": "t", "cluster": cluster,
            "servers": {"node-timeout-ms": 2000, "persist-keys": has_files,
                        "options": {"cluster-databases": 3} if len(databases) > 1 else {}}}))
        return slotlab.serve(path, "--server", live_options.server, "--manual-clock")

    def generate(count, *replacements):
        program = load_program(tmp_path, *replacements)
        for number, (control, has_files) in zip(range(count), itertools.cycle(clusters)):
            control.reset()
            state = State(control, databases, has_files, random.Random(f"{SEED}/{number}"))
            state.generate()
            (directory := tmp_path / str(number)).mkdir()
            yield Trial(state, program, restore, directory, capsys)

    with contextlib.ExitStack() as stack:
        clusters = [(stack.enter_context(serve(*layout)), layout[1]) for layout in LAYOUTS]
        yield generate


def test_generated_states(generate_trials, pytestconfig):
    count = pytestconfig.getoption("scenarios") or 20
    trials = generate_trials(count)
    kinds = collections.Counter(kind for trial in trials for kind in trial.check())
    print(kinds)
    if count >= 200:  # Each has a share of at least 7 %, so a false alarm is below 1e-6.
        assert {"healthy", "several sources", "dead shard", "wrong arguments refused", "saved",
                "lost claim", "new destination", "restarted replica",
                "started after the repair"} <= kinds.keys()


PLANTED_BUGS = {
    # Like the program that this one has replaced, it overlooks a master and takes its slots.
    "takes a slot": [
        ("    owner = snapshot.find_claimant(slot)\n    destination =",
         "    owner = None if requested else snapshot.find_claimant(slot)\n    destination ="),
        ("if (requested or not owner) and", "if False and"),
        ("if slot in interrupted or move.needs_migration:", "if True:"),
        ("        if not is_ready:\n", "        if False:\n")],
    "promotes any replica": [("if not has_synchronized(info):", "return None\n    if False:")],
    "saves nothing": [('file.write(f"RESTORE', 'str(f"RESTORE')],
    "ignores a former destination": [("if risk := find_risk(", "if risk := None and find_risk(")],
}


@pytest.mark.parametrize("bug", PLANTED_BUGS)
def test_a_planted_bug_is_found(generate_trials, bug):
    """Each loses a value in over 2 % of the states, so a false alarm is below 1e-6."""
    for trial in generate_trials(1000, *PLANTED_BUGS[bug]):
        try:
            trial.check()
        except AssertionError as error:
            if "a value is gone" in str(error):
                return
    pytest.fail("no state has lost a value")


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
            "--json", "--timeout", "60s", "--", "env", "-C", "{directory}", sys.executable,
            live_options.resume, "{A}", "--apply"]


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
    """A further failover is outside the program's promise, so only the program is interrupted."""
    command = make_test_command(live_options, write_file, state, 1)
    count = len(run_test(slotlab, command, "--seeds", 1, "--faults", 0)["commands"])
    numbers = range(1, count + 1)
    if not pytestconfig.getoption("exhaustive"):
        numbers = random.Random(SEED).sample(numbers, 2)
    for number in numbers:
        run_test(slotlab, command, "--inject", f"{number} abort after")
