"""Tests `slotlab diagnose` against real servers. Each case has a cluster of its own.

A repair case breaks a slot, executes the printed plan with its preconditions, expected replies and
error policy, and then checks owners, open slots and keys independently. Actions that the report
calls certainly unsafe are executed too, and must do the stated damage.

usage: diagnose_test.py SLOTLAB [CASE...] [--server redis-server] [--tool redis-cli]
"""

import argparse
import contextlib
import functools
import itertools
import json
import os
import pathlib
import re
import signal
import ssl
import subprocess
import sys
import tempfile
import threading

sys.path.insert(0, str(pathlib.Path(__file__).parent / "findings"))
import servers  # noqa: E402

KEYS = 6  # in the slot that is broken
PASSWORD = "s3cret-Pw"


def wait_for(condition):
    assert servers.until(condition, 90), "timed out"


def call(node, *words):
    """A command that must be obeyed."""
    reply = node(*words)
    assert not str(reply).startswith("-"), f"{node.address}: {' '.join(map(str, words))}: {reply}"
    return reply


class Cluster(servers.Cluster):
    """Three masters. `login` holds the connection options for slotlab and redis-cli."""

    def __init__(self, options, replicas=0, config=()):
        super().__init__(options, 3, replicas)
        self.config, self.login, self.password = list(config), [], ""

    def settings(self, _port):
        return ["--repl-diskless-sync-delay", "0", *self.config]

    def node(self, address):
        return next(node for node in self.nodes if node.address == address)

    def live_masters(self):
        return [node for node in self.nodes if "master" in node.table()[node.id][2]]

    def kill(self, victim):
        """Returns when all other nodes flag it as failed."""
        victim.signal(signal.SIGKILL)
        self.nodes.remove(victim)
        self.configure("cluster-node-timeout", 3000)
        wait_for(lambda: all("fail" in node.table()[victim.id][2].split(",")
                             for node in self.nodes))
        self.configure("cluster-node-timeout", 15000)

    def configure(self, *setting):
        for node in self.nodes:
            call(node, "CONFIG", "SET", *setting)

    def use_acl_user(self, *rules):
        for node in self.nodes:
            call(node, "ACL", "SETUSER", "monitor", "reset", "on", f">{PASSWORD}", *rules)
        self.login, self.password = ["--user", "monitor"], PASSWORD

    def diagnose(self):
        done = subprocess.run(
            [self.options.slotlab, "diagnose", "--from", self.nodes[-1].address, "--json",
             *self.login], env={**os.environ, "REDISCLI_AUTH": self.password},
            capture_output=True, text=True, check=False)
        assert done.returncode in (0, 1, 3) and PASSWORD not in done.stdout, done
        return done.returncode, json.loads(done.stdout)


class TlsCluster(Cluster):
    """Requires TLS, a client certificate and a password."""

    def __init__(self, options, directory):
        cert, key = f"{directory}/test cert.pem", f"{directory}/key.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj",
                        "/CN=test", "-keyout", key, "-out", cert], check=True, capture_output=True)
        super().__init__(options, config=[
            "--tls-cluster", "yes", "--tls-cert-file", cert, "--tls-key-file", key,
            "--tls-ca-cert-file", cert, "--requirepass", PASSWORD])
        self.login = ["--tls", "--cacert", cert, "--cert", cert, "--key", key]
        self.password, self.context = PASSWORD, ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.context.check_hostname = False
        self.context.load_verify_locations(cert)
        self.context.load_cert_chain(cert, key)

    def settings(self, port):
        return ["--port", "0", "--tls-port", str(port), *self.config]

    def connect(self, port):
        return servers.Node(port, self.context, PASSWORD)

    def tool(self, *words):
        return [self.options.tool, *self.login, "-a", PASSWORD, "--cluster", *map(str, words)]


class Broken:
    """A slot with keys on master S, the source. D is the destination and C the third master."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.s, self.d, self.c = cluster.nodes[:3]
        self.slot = servers.slot_of("b")
        self.keys = [f"{{b}}{i} $(id)\n\0" for i in range(KEYS)]
        for key in self.keys:
            call(self.s, "SET", key, "here")

    def set(self, node, *words):
        call(node, "CLUSTER", "SETSLOT", self.slot, *words)

    def open(self):
        self.set(self.d, "IMPORTING", self.s.id)
        self.set(self.s, "MIGRATING", self.d.id)

    def move(self, count, *options):
        call(self.s, "MIGRATE", "127.0.0.1", self.d.port, "", 0, 5000, *options, "KEYS",
             *self.keys[:count])

    def everywhere(self, *words):
        for node in (self.s, self.d, self.c):
            call(node, "CLUSTER", *words)


def opened_at_the_destination(it):
    it.set(it.d, "IMPORTING", it.s.id)


def opened_at_the_source(it):
    it.set(it.s, "MIGRATING", it.d.id)


def opened(it):
    it.open()


def half_moved(it):
    it.open()
    it.move(KEYS // 2)


def all_keys_moved(it):
    it.open()
    it.move(KEYS)


def source_not_told(it):
    it.open()
    it.move(KEYS)
    it.set(it.d, "NODE", it.d.id)


def source_told_first(it):
    it.open()
    it.move(KEYS)
    it.set(it.s, "NODE", it.d.id)


def answer_of_migrate_lost(it):
    it.open()
    it.move(KEYS // 2, "COPY")  # the destination has them, the source does not know


def closed_too_early(it):
    half_moved(it)
    it.set(it.s, "STABLE")
    it.set(it.d, "STABLE")


def mark_of_the_source_lost(it):
    half_moved(it)
    it.set(it.s, "STABLE")


def two_importers(it):
    half_moved(it)
    it.set(it.c, "IMPORTING", it.s.id)


def slot_dropped_by_its_owner(it):
    call(it.s, "CLUSTER", "DELSLOTS", it.slot)


def slot_dropped_by_all(it):
    it.everywhere("DELSLOTS", it.slot)


def slot_taken_by_two(it):
    for key in it.keys:
        call(it.s, "DEL", key)
    it.keys = []
    it.set(it.d, "NODE", it.d.id)
    it.set(it.c, "NODE", it.c.id)


def bystander_misled(it):
    it.set(it.c, "NODE", it.d.id)


def many_half_moved(it):
    for slot in sorted(it.s.claims())[:12]:
        call(it.d, "CLUSTER", "SETSLOT", slot, "IMPORTING", it.s.id)
        call(it.s, "CLUSTER", "SETSLOT", slot, "MIGRATING", it.d.id)


def reshard_killed(it):
    source = it.s
    it.slot = min(source.claims())
    tag = next(i for i in range(10**9) if servers.slot_of(f"u{i}") == it.slot)
    more = [f"{{u{tag}}}{i}" for i in range(3000)]
    for key in more:
        call(source, "SET", key, "here")
    it.keys += more
    it.cluster.cut_off(it.cluster.reshard(source, it.d, 3), it.d, it.slot, 100)


def promote(it, *mode):
    replica = it.cluster.nodes[-1]
    call(replica, "CLUSTER", "FAILOVER", *mode)
    wait_for(lambda: all(it.slot in servers.claimed(node.table()[replica.id])
                         for node in (replica, it.c)) and replica.claims())


def half_moved_with_replica(it):
    replica = it.cluster.nodes[-1]
    wait_for(lambda: key_total(replica) == KEYS)
    half_moved(it)
    wait_for(lambda: key_total(replica) == key_total(it.s))


def source_failed_over(it):
    half_moved_with_replica(it)
    promote(it, "TAKEOVER")


def source_died_and_was_replaced(it):
    half_moved_with_replica(it)
    it.cluster.configure("cluster-replica-no-failover", "yes")
    it.cluster.kill(it.s)
    promote(it, "TAKEOVER")


def epochs_collide(it):
    call(it.s, "CLUSTER", "BUMPEPOCH")
    call(it.d, "CLUSTER", "BUMPEPOCH")


WITH_REPLICA = [source_died_and_was_replaced, source_failed_over, half_moved_with_replica]
WAYS = [*WITH_REPLICA, opened_at_the_destination, opened_at_the_source, opened, half_moved,
        all_keys_moved, source_not_told, source_told_first, answer_of_migrate_lost,
        closed_too_early, mark_of_the_source_lost, two_importers, slot_dropped_by_its_owner,
        slot_dropped_by_all, slot_taken_by_two, bystander_misled, many_half_moved,
        reshard_killed, epochs_collide]
WAYS_WITH_UNSAFE_ACTIONS = [opened, half_moved, all_keys_moved, answer_of_migrate_lost,
                            mark_of_the_source_lost]


def key_total(node):
    """Includes the keys that Redis 8 hides from COUNTKEYSINSLOT."""
    return sum(map(int, re.findall(r":keys=(\d+)", node("INFO", "keyspace"))))


def wrong(cluster, keys):
    """What is not as it should be, in words; empty: all is well."""
    masters = cluster.live_masters()
    owners = {}
    for node in masters:
        for slot in node.claims():
            if slot in owners:
                return f"slot {slot} has two owners"
            owners[slot] = node
        marks = [word for word in node.table()[node.id][8:] if word.startswith("[")]
        if marks:
            return f"{node.address} has marks: {' '.join(marks)}"
    if len({node.table()[node.id][6] for node in masters}) < len(masters):
        return "masters have one config epoch"
    if len(owners) < servers.SLOTS:
        return f"{servers.SLOTS - len(owners)} slots have no owner"
    lost = [key for key in keys if owners[servers.slot_of(hashed(key))]("GET", key) != "here"]
    if lost:
        return f"{len(lost)} of {len(keys)} keys are not where clients look, such as {lost[0]}"
    views = {json.dumps(sorted((line[0], *line[8:]) for line in node.table().values()))
             for node in masters}
    return "" if len(views) == 1 else "masters do not agree"


def hashed(key):
    return key[1:key.index("}")] if key.startswith("{") else key


def is_true(cluster, condition, slot):
    """Evaluates a precondition as docs/json.md defines it."""
    node, value = cluster.node(condition["node"]), condition["value"]
    table = node.table()
    own = table[node.id]
    return {
        "master": lambda: node.id == value and "master" in own[2],
        "epoch": lambda: own[6] == value,
        "only-db0": lambda: not re.search(r"db[1-9]", node("INFO", "keyspace")),
        "owner": lambda: value == "".join(id for id in table if slot in servers.claimed(table[id])),
        "migrating": lambda: f"[{slot}->-{value}]" in own,
        "importing": lambda: f"[{slot}-<-{value}]" in own,
        "stable": lambda: not any(word.startswith(f"[{slot}-") for word in own),
        "no-keys": lambda: node("CLUSTER", "COUNTKEYSINSLOT", slot) == "0",
        "no-eviction": lambda: re.search(r"maxmemory:0|:noeviction", node("INFO", "memory")),
        "unknown-node": lambda: value not in table,
        "no-handover": lambda: not re.search(
            "failover-paused|failover-granted|handoff|'stream-eof|takeover", migrations(node)),
    }[condition["check"]]()


def migrations(node):
    return str([node("CLUSTER", "GETSLOTMIGRATIONS"),
                node("CLUSTER", "MIGRATION", "STATUS", "ALL")])


class Stopped(Exception):
    """The plan's error policy applies."""


def send(cluster, step, slot):
    node = cluster.node(step["node"])

    def expand(command, keys=()):
        values = {"<slot>": [slot], "<keys>": keys, "<password>": [cluster.password]}
        return [value for word in command for value in values.get(word, [word])]
    batches = iter(lambda: call(node, *expand(step["keys_from"])), [])
    for keys in batches if step["keys_from"] else [[]]:
        reply = node(*expand(step["command"], keys))
        if ("<integer>" if reply.isdigit() else reply.split()[0]) not in step["expect"]:
            raise Stopped(f"{step['command']}: {reply}")


def execute(cluster, finding):
    def require(conditions, slot):
        for condition in conditions:
            if not is_true(cluster, condition, slot):
                raise Stopped(f"precondition: {condition['node']} {condition['text']}")
    require(finding["preconditions"], None)
    for slot in [None] if finding["by_servers"] else finding["slots"] or [None]:
        for step in finding["steps"]:
            require(step["preconditions"], slot)
            send(cluster, step, slot)


def repair(it):
    """Follows the reports until one is an all-clear, which must be true. Returns what happened."""
    cluster, log = it.cluster, []
    for _ in range(12):
        status, report = cluster.diagnose()
        if status == 0:
            assert not wrong(cluster, it.keys), (wrong(cluster, it.keys), log)
            return "; ".join(log)
        log += [" ".join([each["wrong"], each["no_plan"]]) for each in report["findings"]]
        log += report["unknown"]
        for finding in report["findings"]:
            if finding["steps"]:
                try:
                    execute(cluster, finding)
                except Stopped as reason:  # gossip may have changed the state
                    log.append(f"stopped: {reason}")
                break
            if "SETSLOT <slot> IMPORTING" in finding["next_step"]:
                holder, = (node for node in map(cluster.node, finding["keys"])
                           if it.slot not in node.claims())
                it.set(holder, "IMPORTING", it.d.id if holder is it.s else it.s.id)
                break
        cluster.settle(4)
    raise AssertionError(f"not repaired: {log}")


def break_and_repair(way, options):
    with Cluster(options, replicas=int(way in WITH_REPLICA)) as cluster:
        it = Broken(cluster)
        way(it)
        return repair(it)


def damage(it):
    """The state of the slot, in the report's terms."""
    masters = it.cluster.live_masters()
    owner = next((node for node in masters if it.slot in node.claims()), None)
    found = [] if owner else ["leaves the slot without an owner"]
    redirects = owner and any(word.startswith(f"[{it.slot}->") for word in owner.table()[owner.id])
    if not redirects and any(key_total(node) for node in masters if node is not owner):
        found.append("leaves orphaned keys")
    if sum(map(key_total, masters)) < len(it.keys):
        found.append("deletes keys")
    return found


def run_unsafe_actions(way, options):
    for number in itertools.count():
        with Cluster(options) as cluster:
            it = Broken(cluster)
            way(it)
            finding, = cluster.diagnose()[1]["findings"]
            certain = [action for action in finding["harm"] if action["certain"]]
            for step in certain[number]["steps"]:
                send(cluster, step, it.slot)
            wait_for(lambda: certain[number]["does"] in damage(it))
            if number + 1 == len(certain):
                return [action["does"] for action in certain]


def tls_and_password(options):
    with tempfile.TemporaryDirectory() as directory, TlsCluster(options, directory) as cluster:
        it = Broken(cluster)
        it.open()
        it.move(KEYS // 2, "AUTH", PASSWORD)
        return repair(it)


@contextlib.contextmanager
def writing(node):
    """Creates keys all the time; half of them expire at once."""
    done = threading.Event()

    def write():
        for number in itertools.count():
            call(node, "SET", f"{{b}}w{number}", "v", *(["PX", 5] if number % 2 else []))
            if done.wait(0.001):
                return
    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield
        assert writer.is_alive()
    finally:
        done.set()
        writer.join()


def under_writes(options):
    """Writes neither prevent an all-clear nor mask an orphaned key."""
    with Cluster(options, replicas=1) as cluster:
        it = Broken(cluster)
        cluster.use_acl_user("+info", "+cluster", "+multi", "+exec", "+select")
        with writing(it.s):
            for _ in range(5):
                status, report = cluster.diagnose()
                assert status == 0, report
        slot = servers.slot_of("c")  # owned by D
        call(it.s, "CLUSTER", "SETSLOT", slot, "IMPORTING", it.d.id)
        call(it.s, "ASKING")
        call(it.s, "SET", "c", "orphan")
        call(it.s, "CLUSTER", "SETSLOT", slot, "STABLE")
        with writing(it.s):
            status, report = cluster.diagnose()
        assert status == 1 and report["findings"][0]["keys"] == {it.s.address: 1}, report


def user_cannot_count_keys(options):
    with Cluster(options) as cluster:
        closed_too_early(Broken(cluster))
        cluster.use_acl_user("+info", "+cluster|nodes", "+cluster|info")
        status, report = cluster.diagnose()
        assert status == 3 and "NOPERM" in report["unknown"][0], report


def assert_stops(cluster, finding):
    with contextlib.suppress(Stopped):
        execute(cluster, finding)
        raise AssertionError("the plan ran to its end")


def stale_plan(options):
    with Cluster(options) as cluster:
        it = Broken(cluster)
        half_moved(it)
        finding, = cluster.diagnose()[1]["findings"]
        execute(cluster, finding)
        cluster.settle()
        servers.bring(it.d, it.c, it.slot, it.keys)
        it.set(it.c, "NODE", it.c.id)
        it.set(it.d, "NODE", it.c.id)
        cluster.settle()
        assert_stops(cluster, finding)
        for step in finding["steps"]:  # also if the operator resumes in the middle
            assert_stops(cluster, {**finding, "preconditions": [], "steps": [step]})
        assert not wrong(cluster, it.keys)


def target_misses_its_step(options):
    """The source must not release a slot that the target has not taken."""
    with Cluster(options) as cluster:
        it = Broken(cluster)
        all_keys_moved(it)
        finding, = cluster.diagnose()[1]["findings"]
        steps = [step for step in finding["steps"] if step["node"] != it.d.address]
        assert_stops(cluster, {**finding, "steps": steps})
        assert it.slot in it.s.claims()
        return repair(it)


def finding_of(it):
    return next(each for each in it.cluster.diagnose()[1]["findings"] if it.slot in each["slots"])


def assert_no_plan(it, reason):
    finding = finding_of(it)
    assert not finding["steps"] and reason in finding["no_plan"], finding


def migrate_would_evict_or_fail(options):
    with Cluster(options) as cluster:
        it = Broken(cluster)
        half_moved(it)
        call(it.s, "SETRANGE", it.keys[-1], 30_000_000, "x")
        for limit, policy, evicts in [("20mb", "allkeys-lru", True), ("20mb", "noeviction", False),
                                      ("1gb", "allkeys-lru", False)]:
            call(it.d, "CONFIG", "SET", "maxmemory", limit)
            call(it.d, "CONFIG", "SET", "maxmemory-policy", policy)
            finding = finding_of(it)
            assert ("evicts" in finding["no_plan"]) == evicts != bool(finding["steps"]), finding
        call(it.s, "CLUSTER", "DELSLOTS", 0)
        wait_for(lambda: it.s.info("cluster_state") == "fail")
        assert_no_plan(it, "cluster is down")


def unassigned_while_half_moved(options):
    """MIGRATE fails for an unassigned slot, although a restart would assign it."""
    with Cluster(options) as cluster:
        it = Broken(cluster)
        half_moved(it)
        slot_dropped_by_all(it)
        execute(cluster, finding_of(it))


class OneSlotCluster(Cluster):
    """The first master owns only the slot that Broken uses."""

    def must(self, *_create):
        slot = servers.slot_of("b")
        ranges = [[slot], range(slot), range(slot + 1, servers.SLOTS)]
        for epoch, (node, slots) in enumerate(zip(self.nodes, ranges), 1):
            call(node, "CLUSTER", "ADDSLOTS", *slots)
            call(node, "CLUSTER", "SET-CONFIG-EPOCH", epoch)
        for node, other in itertools.combinations(self.nodes, 2):
            call(node, "CLUSTER", "MEET", "127.0.0.1", other.port)


def last_slot(options):
    """The source must not become a replica while it has a key of another slot."""
    with OneSlotCluster(options) as cluster:
        it = Broken(cluster)
        half_moved(it)
        finding = finding_of(it)
        assert finding["steps"] and "become a replica" in finding["data_loss"], finding
        other = ("CLUSTER", "SETSLOT", servers.slot_of("a"))
        for command in ([*other, "IMPORTING", it.c.id], ["ASKING"], ["SET", "a", "here"]):
            call(it.s, *command)
        assert_no_plan(it, "last slot")
        call(it.s, *other, "STABLE")
        assert_no_plan(it, "last slot")


def forgotten_master(options):
    """Its slots look unassigned to the others, but must not get a second owner."""
    with Cluster(options) as cluster:
        other, forgotten, last = cluster.nodes
        for node in (other, last):
            node("CLUSTER", "FORGET", forgotten.id)  # since 7.2, gossip may be faster
        finding, = cluster.diagnose()[1]["findings"]
        assert not finding["commands"] and "forgotten" in finding["no_plan"], finding
        cluster.nodes = [other, last, forgotten]
        # FORGET closes the bus links; there is no advice until they are open again.
        wait_for(lambda: "CLUSTER MEET" in json.dumps(cluster.diagnose()[1]["findings"]))


def dead_master(options):
    with Cluster(options, 1, ["--cluster-replica-no-failover", "yes"]) as cluster:
        cluster.kill(cluster.nodes[0])
        status, report = cluster.diagnose()
        finding, = report["findings"]
        assert status == 1 and not finding["commands"], report
        assert "replication offsets" in finding["next_step"], report


def other_databases(options):
    """Valkey 9 and later."""
    with Cluster(options, config=["--cluster-databases", "16"]) as cluster:
        it = Broken(cluster)
        for command in (["SELECT", 3], ["SET", "{b}other", "here"], ["SELECT", 0]):
            call(it.s, *command)
        assert cluster.diagnose()[0] == 0
        half_moved(it)
        finding, = cluster.diagnose()[1]["findings"]
        assert not finding["commands"] and "database" in finding["no_plan"], finding
        assert finding["keys"][it.s.address] == KEYS // 2 + 1, finding


def atomic_migration(options):
    """Redis 8.4, Valkey 9 and later. Keys that the migration has copied are not orphans."""
    with Cluster(options, config=["--enable-debug-command", "local"]) as cluster:
        it = Broken(cluster)
        if "valkey_version" in it.s("INFO", "server"):
            call(it.s, "DEBUG", "SLOTMIGRATION", "PREVENT-PAUSE", 1)
            call(it.s, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", it.slot, it.slot, "NODE", it.d.id)
        else:
            call(it.s, "DEBUG", "ASM-FAILPOINT", "migrate-main-channel", "handoff-prep")
            call(it.d, "CLUSTER", "MIGRATION", "IMPORT", it.slot, it.slot)
        wait_for(lambda: key_total(it.d) or it.d("CLUSTER", "COUNTKEYSINSLOT", it.slot) != "0")
        findings = cluster.diagnose()[1]["findings"]
        assert [finding["by_servers"] for finding in findings] == [True], findings
        execute(cluster, findings[0])
        wait_for(lambda: cluster.diagnose()[0] == 0)
        assert not wrong(cluster, it.keys)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("slotlab")
    parser.add_argument("cases", nargs="*", help="default: all that apply to every version")
    parser.add_argument("--server", default="redis-server")
    parser.add_argument("--tool", default="redis-cli")
    options = parser.parse_args()
    cases = {case.__name__: case for case in (
        forgotten_master, dead_master, under_writes, tls_and_password, stale_plan,
        user_cannot_count_keys, target_misses_its_step, migrate_would_evict_or_fail,
        unassigned_while_half_moved, last_slot)}
    cases |= {way.__name__: functools.partial(break_and_repair, way) for way in WAYS}
    cases |= {f"unsafe_{way.__name__}": functools.partial(run_unsafe_actions, way)
              for way in WAYS_WITH_UNSAFE_ACTIONS}
    names = options.cases or list(cases)
    cases |= {case.__name__: case for case in (other_databases, atomic_migration)}
    cases["unsafe_unowned"] = functools.partial(run_unsafe_actions, source_told_first)
    return servers.run_cases({name: functools.partial(cases[name], options) for name in names})


if __name__ == "__main__":
    sys.exit(main())
