"""A cluster, the data that it must hold, and checks that do not rely on the program under test."""

import collections
import dataclasses
import itertools
import json
import pathlib
import re
import subprocess
import tempfile
import time

from .nodes import SLOTS, TAG, Error, Node, raw, slot_of, until

PASSWORD = "example-password"
CASES = {}
# The command that reads a key back, by the command that wrote it.
READ = {
    "SET": ["GET"],
    "PFADD": ["GET"],
    "RPUSH": ["LRANGE", 0, -1],
    "SADD": ["SMEMBERS"],
    "HSET": ["HGETALL"],
    "ZADD": ["ZRANGE", 0, -1, "WITHSCORES"],
    "XADD": ["XRANGE", "-", "+"],
}
NEVER = (999,)

Case = collections.namedtuple("Case", "function args core since")


def case(name, *args, core=False, redis=(0,), valkey=(0,)):
    """Registers a case. `redis` and `valkey` are the first versions to which it applies."""

    def register(function):
        CASES[name] = Case(function, args, core, {"redis": redis, "valkey": valkey})
        return function

    return register


def identify(server):
    """Returns the product and the version, such as ("redis", (7, 0))."""
    banner = subprocess.check_output([server, "--version"], text=True).lower()
    product, major, minor = re.match(r"(\w+) server v=(\d+)\.(\d+)", banner).groups()
    return product, (int(major), int(minor))


def list_conditions(diagnosis, section="unhealthy"):
    return [each["condition"] for each in diagnosis[section]]


def canonical(read, value):
    if read[0] == "HGETALL":
        return sorted(zip(value[::2], value[1::2]))
    return sorted(value) if read[0] == "SMEMBERS" else value


@dataclasses.dataclass
class Entry:
    read: tuple
    value: object
    expiry: int = 0  # Unix time; 0: none


class Lab:
    def __init__(self, options, cleanup):
        self.options, self.cleanup = options, cleanup
        self.dir = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        self.product, self.version = identify(options.server)
        self.host, self.tls, self.password = "127.0.0.1", None, None
        self.flags, self.env = [], {}  # for slotlab
        self.data = {}  # (database, key) -> Entry
        self.output = ""  # of all runs of slotlab

    # Building and breaking

    def cluster(self, *config, masters=3, replicas=(), owner=None, password=None, **options):
        """`replicas` has the master of each replica, and owner(slot) that of a slot, by index."""
        if password:
            self.password = self.env["REDISCLI_AUTH"] = password
        nodes = self.nodes = [Node(self, config, **options) for _ in range(masters + len(replicas))]
        owner = owner or (lambda slot: slot * masters // SLOTS)
        self.first_owner = [nodes[owner(slot)] for slot in range(SLOTS)]
        for epoch, node in enumerate(nodes[masters:] + nodes[:masters], 1):
            if slots := [slot for slot in range(SLOTS) if self.first_owner[slot] is node]:
                node("CLUSTER", "ADDSLOTS", *slots)
            node("CLUSTER", "SET-CONFIG-EPOCH", epoch)
        for node, other in itertools.combinations(nodes, 2):
            node("CLUSTER", "MEET", self.host, other.public, other.bus)
        self.until_all_list(lambda text: text.count("master") == text.count("\n") == len(nodes))
        for node, master in zip(nodes[masters:], replicas):
            node("CLUSTER", "REPLICATE", nodes[master].id)
        until(lambda: all(node("ROLE")[3] == b"connected" for node in nodes[masters:]))
        self.until_all_list(lambda text: text.count("slave") == len(replicas))
        until(lambda: not self.find_topology_problem())
        self.entry = f"{self.host}:{nodes[0].public}"
        for slot in 3000, 8000, 14000:
            self.fill(slot, 5)
        return nodes

    def until_all_list(self, condition):
        until(lambda: all(condition(node.text()) for node in self.live()))

    def put(self, key, command, *args, ttl=0):
        node, read = self.first_owner[slot_of(key)], (READ[command][0], key, *READ[command][1:])
        node(command, key, *args)
        expiry = ttl and int(time.time()) + ttl
        if ttl:
            node("EXPIREAT", key, expiry)
        self.data[0, key] = Entry(read, canonical(read, node(*read)), expiry)

    def fill(self, slot, count=20, db=0, name=b"k"):
        values = {TAG[slot] + name + raw(i): raw(i + 1000 * db) for i in range(count)}
        with self.first_owner[slot].database(db):
            self.first_owner[slot].many([("SET", *item) for item in values.items()])
        self.data.update({(db, key): Entry(("GET", key), value) for key, value in values.items()})
        return list(values)

    def migrate(self, source, target, keys, *options, db=0):
        options += ("AUTH", target.password) if target.password else ()
        with source.database(db):
            source("MIGRATE", self.host, target.port, "", db, 30000, *options, "KEYS", *keys)

    def half(self, slot=100, target=None, count=20, moved=5):
        """The result of a killed reshard: the slot is open at both ends, and some keys moved."""
        source, target = self.first_owner[slot], target or self.nodes[1]
        keys = self.fill(slot, count)
        target.setslot(slot, "IMPORTING", source)
        source.setslot(slot, "MIGRATING", target)
        if moved:
            self.migrate(source, target, keys[:moved])
        return keys

    def strand(self, slot=100, **options):
        """A half-moved slot that was closed with SETSLOT STABLE."""
        keys = self.half(slot, **options)
        for node in self.masters():
            node.setslot(slot, "STABLE")
        return keys

    def fail(self, victim):
        """Kills a node and waits until all other nodes mark it FAIL."""
        victim.kill()
        self.entry = self.live()[0].address
        self.configure("cluster-node-timeout", 4000)
        self.until_all_list(lambda text: re.search(victim.id + r" \S+ \w+,fail[ ,]", text))
        self.configure("cluster-node-timeout", 15000)

    def configure(self, *setting):
        for node in self.live():
            node("CONFIG", "SET", *setting)

    def log_in(self, name, rules):
        for node in self.nodes:
            node("ACL", "SETUSER", name, "reset", "on", ">other-" + PASSWORD, "~*", *rules.split())
        self.flags = ["--user", name]
        self.env["REDISCLI_AUTH"] = "other-" + PASSWORD

    # Checking

    def live(self):
        return [node for node in self.nodes if node.process.poll() is None]

    def masters(self):
        return [node for node in self.live() if node.is_master()]

    def jobs(self, node):
        """The atomic migrations that have not ended."""
        ended = [b"success", b"completed", b"canceled", b"cancelled"]
        if self.product == "valkey":
            jobs = node("CLUSTER", "GETSLOTMIGRATIONS") if self.version >= (9, 0) else []
            ended.append(b"failed")
        else:
            jobs = node("CLUSTER", "MIGRATION", "STATUS", "ALL") if self.version >= (8, 4) else []
        return [job for job in jobs if job[job.index(b"state") + 1] not in ended]

    def count_unowned(self):
        owned = set()
        for node in self.live():
            owned.update(slot for slot, owner in enumerate(node.owners()) if owner == node.id)
        return SLOTS - len(owned)

    def find_topology_problem(self):
        first, *others = nodes = self.live()
        if any(b"cluster_state:ok" not in node("CLUSTER", "INFO") for node in nodes):
            return "cluster_state:fail"
        if any("[" in node.text() for node in self.masters()):
            return "open slots"
        if any(node.owners() != first.owners() for node in others):
            return "nodes disagree"
        if self.count_unowned():
            return "slots without an owner"
        return "atomic migration pending" if any(map(self.jobs, self.masters())) else ""

    def fingerprint(self):
        """Each node's role, epoch, slots and key count."""
        own_line = r"myself,(\w+)\S* \S+ \d+ \d+ (.*)"
        return [(re.findall(own_line, node.text()), node.count_keys()) for node in self.live()]

    def find_damage(self):
        """Reads every key, value and TTL from the owner of its slot, and counts further copies."""
        damage, owners = collections.Counter(), self.live()[0].owners()
        expected = collections.defaultdict(dict)
        for (db, key), entry in self.data.items():
            expected[owners[slot_of(key)], db][key] = entry
        for node, db in itertools.product(self.masters(), {db for db, _ in self.data}):
            entries = expected.pop((node.id, db), {})
            with node.database(db):
                stored = node("DBSIZE") if db else node.count_keys()
                values = node.link.many([entry.read for entry in entries.values()])
                start = time.time()
                ttls = node.link.many([("TTL", key) for key in entries])
            for entry, value, ttl in zip(entries.values(), values, ttls):
                if isinstance(value, Error) or ttl == -2:
                    damage["missing"] += 1
                    continue
                stored -= 1
                same_ttl = abs(start + ttl - entry.expiry) <= 5 if entry.expiry else ttl == -1
                damage["wrong"] += canonical(entry.read, value) != entry.value or not same_ttl
            damage["surplus"] += stored
        damage["missing"] += sum(map(len, expected.values()))
        return +damage

    def verify(self):
        """Does not wait: exit status 0 promises that the cluster has converged."""
        problem = self.find_topology_problem() or self.find_damage()
        assert not problem, problem

    # The program

    def start(self, *args):
        pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
        child = subprocess.Popen(
            [self.options.slotlab, *map(str, args)], env=self.env, cwd=self.dir, text=True, **pipes
        )
        self.cleanup.callback(child.kill)
        return child

    def start_on_cluster(self, *args):
        return self.start(*args, "--json", "--from", self.entry, *self.flags)

    def finish(self, child, reply=""):
        """Returns the JSON report, if any, with the exit status as "exit"."""
        out, err = child.communicate(reply, timeout=300)
        self.output += out + err
        journals = "".join(path.read_text() for path in self.dir.glob("*.jsonl"))
        assert PASSWORD not in self.output + journals and "\x1b" not in self.output
        assert child.returncode in (0, 1, 2, 3)
        return {**(json.loads(out) if out.startswith("{") else {}), "exit": child.returncode}

    def diagnose(self):
        return self.finish(self.start_on_cluster("diagnose"))

    def attempt(self, *options):
        return self.finish(self.start_on_cluster("repair", "--yes", *options))

    def attempt_after(self, change):
        """Calls `change` between the plan and its confirmation."""
        child, shown = self.start_on_cluster("repair"), ""
        while not shown.endswith("Type yes to continue: "):
            character = child.stderr.read(1)
            assert character, shown
            shown += character
        change()
        return self.finish(child, "yes\n")

    def expect_no_change(self, *options):
        before = self.fingerprint()
        report = self.attempt(*options)
        assert report["exit"] != 0 and self.fingerprint() == before
        return report

    def expect_refusal(self, condition, *options):
        """`repair` must name the condition and change nothing. Returns its diagnosis."""
        report = self.expect_no_change("--max-wait", "2s", *options)
        assert (report["commands"], report["journal"]) == (0, "")
        diagnosis = report["diagnosis"]
        assert condition in list_conditions(diagnosis, "unmet") + list_conditions(diagnosis)
        return diagnosis

    def repair(self, *options, statuses=(0,)):
        """One run must suffice."""
        report = self.attempt(*options)
        assert report["exit"] in statuses
        self.verify()
        return report
