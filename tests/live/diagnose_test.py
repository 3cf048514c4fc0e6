"""Tests `slotlab diagnose` against real servers. Each case has a cluster of its own.

A repair case breaks a slot, executes the printed plan with its preconditions, expected replies and
error policy, and then checks owners, open slots and keys independently. Actions that the report
calls certainly unsafe are executed too, and must do the stated damage.
"""

import contextlib
import itertools
import json
import os
import re
import signal
import ssl
import subprocess
import threading

import pytest

import servers

KEYS = 6  # number of keys in the broken slot
PASSWORD = "s3cret-Pw"


def wait_for(condition):
    assert servers.wait_until(condition, 90), "timed out"


def call(node, *args):
    """Sends a command and asserts that it succeeds."""
    reply = node(*args)
    assert not str(reply).startswith("-"), f"{node.address}: {' '.join(map(str, args))}: {reply}"
    return reply


class Cluster(servers.Cluster):
    """Three masters. `login` holds the connection options for slotlab and redis-cli."""

    def __init__(self, options, replicas=0, config=()):
        super().__init__(options, 3, replicas)
        self.config, self.login, self.password = list(config), [], ""

    def server_args(self, _port):
        return ["--repl-diskless-sync-delay", "0", *self.config]

    def node(self, address):
        return next(node for node in self.nodes if node.address == address)

    def live_masters(self):
        return [node for node in self.nodes if "master" in node.local_view()[node.id][2]]

    def kill(self, victim):
        """Kills a node and waits until all other nodes mark it FAIL."""
        victim.signal(signal.SIGKILL)
        self.nodes.remove(victim)
        self.configure("cluster-node-timeout", 3000)
        wait_for(
            lambda: all("fail" in node.local_view()[victim.id][2].split(",") for node in self.nodes)
        )
        self.configure("cluster-node-timeout", 15000)

    def configure(self, *setting):
        for node in self.nodes:
            call(node, "CONFIG", "SET", *setting)

    def use_acl_user(self, *rules):
        for node in self.nodes:
            call(node, "ACL", "SETUSER", "monitor", "reset", "on", f">{PASSWORD}", *rules)
        self.login, self.password = ["--user", "monitor"], PASSWORD

    def diagnose(self):
        result = subprocess.run(
            [
                self.options.slotlab,
                "diagnose",
                "--from",
                self.nodes[-1].address,
                "--json",
                *self.login,
            ],
            env={**os.environ, "REDISCLI_AUTH": self.password},
            capture_output=True,
            text=True,
            check=False,
        )
        assert result.returncode in (0, 1, 3) and PASSWORD not in result.stdout, result
        return result.returncode, json.loads(result.stdout)


def make_certificate(directory, name):
    """Returns the paths of a new self-signed certificate and of its key."""
    cert, key = f"{directory}/{name} cert.pem", f"{directory}/{name} key.pem"
    command = f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN={name}".split()
    subprocess.run([*command, "-keyout", key, "-out", cert], check=True, capture_output=True)
    return cert, key


class TlsCluster(Cluster):
    """Requires TLS, a client certificate and a password."""

    def __init__(self, options, directory):
        self.cert, self.key = cert, key = make_certificate(directory, "test")
        super().__init__(
            options,
            config=[
                "--tls-cluster",
                "yes",
                "--tls-cert-file",
                cert,
                "--tls-key-file",
                key,
                "--tls-ca-cert-file",
                cert,
                "--requirepass",
                PASSWORD,
            ],
        )
        self.login = ["--tls", "--cacert", cert, "--cert", cert, "--key", key]
        self.password, self.context = PASSWORD, ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.context.check_hostname = False
        self.context.load_verify_locations(cert)
        self.context.load_cert_chain(cert, key)

    def server_args(self, port):
        return ["--port", "0", "--tls-port", str(port), *self.config]

    def connect(self, port):
        return servers.Node(port, self.context, PASSWORD)

    def tool(self, *args):
        return [self.options.tool, *self.login, "-a", PASSWORD, "--cluster", *map(str, args)]


class BrokenSlot:
    """A slot with keys on the source. The other masters are the target and a bystander."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.source, self.target, self.bystander = cluster.nodes[:3]
        self.slot = servers.key_slot("b")
        self.keys = [f"{{b}}{i} $(id)\n\0" for i in range(KEYS)]
        for key in self.keys:
            call(self.source, "SET", key, "here")

    def set(self, node, *args):
        call(node, "CLUSTER", "SETSLOT", self.slot, *args)

    def open(self):
        self.set(self.target, "IMPORTING", self.source.id)
        self.set(self.source, "MIGRATING", self.target.id)

    def move(self, count, *options):
        call(
            self.source,
            "MIGRATE",
            "127.0.0.1",
            self.target.port,
            "",
            0,
            5000,
            *options,
            "KEYS",
            *self.keys[:count],
        )

    def broadcast(self, *args):
        for node in (self.source, self.target, self.bystander):
            call(node, "CLUSTER", *args)


def opened_at_the_target(case):
    case.set(case.target, "IMPORTING", case.source.id)


def opened_at_the_source(case):
    case.set(case.source, "MIGRATING", case.target.id)


def opened(case):
    case.open()


def half_moved(case):
    case.open()
    case.move(KEYS // 2)


def all_keys_moved(case):
    case.open()
    case.move(KEYS)


def source_not_updated(case):
    case.open()
    case.move(KEYS)
    case.set(case.target, "NODE", case.target.id)


def source_updated_first(case):
    case.open()
    case.move(KEYS)
    case.set(case.source, "NODE", case.target.id)


def migrate_reply_lost(case):
    case.open()
    case.move(KEYS // 2, "COPY")  # the target has the keys, but the source keeps its copies


def closed_too_early(case):
    half_moved(case)
    case.set(case.source, "STABLE")
    case.set(case.target, "STABLE")


def migrating_state_lost(case):
    half_moved(case)
    case.set(case.source, "STABLE")


def two_importers(case):
    half_moved(case)
    case.set(case.bystander, "IMPORTING", case.source.id)


def slot_dropped_by_its_owner(case):
    call(case.source, "CLUSTER", "DELSLOTS", case.slot)


def slot_dropped_by_all(case):
    case.broadcast("DELSLOTS", case.slot)


def slot_taken_by_two(case):
    for key in case.keys:
        call(case.source, "DEL", key)
    case.keys = []
    case.set(case.target, "NODE", case.target.id)
    case.set(case.bystander, "NODE", case.bystander.id)


def bystander_has_wrong_owner(case):
    case.set(case.bystander, "NODE", case.target.id)


def many_half_moved(case):
    for slot in sorted(case.source.claims())[:12]:
        call(case.target, "CLUSTER", "SETSLOT", slot, "IMPORTING", case.source.id)
        call(case.source, "CLUSTER", "SETSLOT", slot, "MIGRATING", case.target.id)


def reshard_killed(case):
    source = case.source
    case.slot = min(source.claims())
    tag = next(i for i in range(10**9) if servers.key_slot(f"u{i}") == case.slot)
    more = [f"{{u{tag}}}{i}" for i in range(3000)]
    for key in more:
        call(source, "SET", key, "here")
    case.keys += more
    case.cluster.interrupt_reshard(
        case.cluster.reshard(source, case.target, 3), case.target, case.slot, 100
    )


def promote(case, *mode):
    replica = case.cluster.nodes[-1]
    call(replica, "CLUSTER", "FAILOVER", *mode)
    wait_for(
        lambda: (
            all(
                case.slot in servers.parse_slots(node.local_view()[replica.id])
                for node in (replica, case.bystander)
            )
            and replica.claims()
        )
    )


def half_moved_with_replica(case):
    replica = case.cluster.nodes[-1]
    wait_for(lambda: count_keys(replica) == KEYS)
    half_moved(case)
    wait_for(lambda: count_keys(replica) == count_keys(case.source))


def source_failed_over(case):
    half_moved_with_replica(case)
    promote(case, "TAKEOVER")


def source_crashed_and_was_replaced(case):
    half_moved_with_replica(case)
    case.cluster.configure("cluster-replica-no-failover", "yes")
    case.cluster.kill(case.source)
    promote(case, "TAKEOVER")


def epochs_collide(case):
    call(case.source, "CLUSTER", "BUMPEPOCH")
    call(case.target, "CLUSTER", "BUMPEPOCH")


WITH_REPLICA = [source_crashed_and_was_replaced, source_failed_over, half_moved_with_replica]
CORRUPTIONS = [
    *WITH_REPLICA,
    opened_at_the_target,
    opened_at_the_source,
    opened,
    half_moved,
    all_keys_moved,
    source_not_updated,
    source_updated_first,
    migrate_reply_lost,
    closed_too_early,
    migrating_state_lost,
    two_importers,
    slot_dropped_by_its_owner,
    slot_dropped_by_all,
    slot_taken_by_two,
    bystander_has_wrong_owner,
    many_half_moved,
    reshard_killed,
    epochs_collide,
]
WITH_UNSAFE_ACTIONS = [opened, half_moved, all_keys_moved, migrate_reply_lost, migrating_state_lost]


def count_keys(node):
    """Includes the keys that Redis 8 hides from COUNTKEYSINSLOT."""
    return sum(map(int, re.findall(r":keys=(\d+)", node("INFO", "keyspace"))))


def find_problem(cluster, keys):
    """Describes the first problem found, or returns "" if the cluster is healthy."""
    masters = cluster.live_masters()
    owners = {}
    for node in masters:
        for slot in node.claims():
            if slot in owners:
                return f"slot {slot} has two owners"
            owners[slot] = node
        open_slots = [token for token in node.local_view()[node.id][8:] if token.startswith("[")]
        if open_slots:
            return f"{node.address} has open slots: {' '.join(open_slots)}"
    if len({node.local_view()[node.id][6] for node in masters}) < len(masters):
        return "masters share a config epoch"
    if len(owners) < servers.SLOTS:
        return f"{servers.SLOTS - len(owners)} slots have no owner"
    lost = [key for key in keys if owners[servers.key_slot(hash_tag(key))]("GET", key) != "here"]
    if lost:
        return f"{len(lost)} of {len(keys)} keys are missing from their owner, such as {lost[0]}"
    views = {
        json.dumps(sorted((line[0], *line[8:]) for line in node.local_view().values()))
        for node in masters
    }
    return "" if len(views) == 1 else "masters do not agree"


def hash_tag(key):
    return key[1 : key.index("}")] if key.startswith("{") else key


def is_true(cluster, condition, slot):
    """Evaluates a precondition as docs/reference/json.md defines it."""
    node, value = cluster.node(condition["node"]), condition["value"]
    local_view = node.local_view()
    own = local_view[node.id]
    return {
        "master": lambda: node.id == value and "master" in own[2],
        "epoch": lambda: own[6] == value,
        "only-db0": lambda: not re.search(r"db[1-9]", node("INFO", "keyspace")),
        "owner": lambda: (
            value == "".join(id for id in local_view if slot in servers.parse_slots(local_view[id]))
        ),
        "migrating": lambda: f"[{slot}->-{value}]" in own,
        "importing": lambda: f"[{slot}-<-{value}]" in own,
        "stable": lambda: not any(token.startswith(f"[{slot}-") for token in own),
        "no-keys": lambda: node("CLUSTER", "COUNTKEYSINSLOT", slot) == "0",
        "no-eviction": lambda: re.search(r"maxmemory:0|:noeviction", node("INFO", "memory")),
        "unknown-node": lambda: value not in local_view,
        "no-handover": lambda: (
            not re.search(
                "failover-paused|failover-granted|handoff|'stream-eof|takeover", migrations(node)
            )
        ),
    }[condition["check"]]()


def migrations(node):
    return str(
        [node("CLUSTER", "GETSLOTMIGRATIONS"), node("CLUSTER", "MIGRATION", "STATUS", "ALL")]
    )


class PlanAborted(Exception):
    """A precondition failed or a command returned an unexpected reply."""


def send(cluster, step, slot):
    node = cluster.node(step["node"])

    def expand(command, keys=()):
        values = {"<slot>": [slot], "<keys>": keys, "<password>": [cluster.password]}
        return [value for token in command for value in values.get(token, [token])]

    batches = iter(lambda: call(node, *expand(step["keys_from"])), [])
    for keys in batches if step["keys_from"] else [[]]:
        reply = node(*expand(step["command"], keys))
        if ("<integer>" if reply.isdigit() else reply.split()[0]) not in step["expect"]:
            raise PlanAborted(f"{step['command']}: {reply}")


def execute(cluster, finding):
    def require(conditions, slot):
        for condition in conditions:
            if not is_true(cluster, condition, slot):
                raise PlanAborted(f"precondition: {condition['node']} {condition['text']}")

    require(finding["preconditions"], None)
    for slot in [None] if finding["atomic_migration"] else finding["slots"] or [None]:
        for step in finding["steps"]:
            require(step["preconditions"], slot)
            send(cluster, step, slot)


def repair(case):
    """Executes plans until diagnose reports a healthy cluster, then verifies that report."""
    cluster, log = case.cluster, []
    for _ in range(12):
        status, report = cluster.diagnose()
        if status == 0:
            assert not find_problem(cluster, case.keys), (find_problem(cluster, case.keys), log)
            return
        log += [" ".join([item["problem"], item["no_plan"]]) for item in report["findings"]]
        log += report["unknown"]
        for finding in report["findings"]:
            if finding["steps"]:
                try:
                    execute(cluster, finding)
                except PlanAborted as reason:  # gossip may have changed the state
                    log.append(f"stopped: {reason}")
                break
            if "SETSLOT <slot> IMPORTING" in finding["next_step"]:
                (holder,) = (
                    node
                    for node in map(cluster.node, finding["keys"])
                    if case.slot not in node.claims()
                )
                case.set(
                    holder, "IMPORTING", case.target.id if holder is case.source else case.source.id
                )
                break
        cluster.settle(4)
    raise AssertionError(f"not repaired: {log}")


@pytest.mark.parametrize("corrupt", CORRUPTIONS)
def test_repair(corrupt, live_options):
    with Cluster(live_options, replicas=int(corrupt in WITH_REPLICA)) as cluster:
        case = BrokenSlot(cluster)
        corrupt(case)
        repair(case)


def assess_damage(case):
    """The state of the slot, in the report's terms."""
    masters = case.cluster.live_masters()
    owner = next((node for node in masters if case.slot in node.claims()), None)
    found = [] if owner else ["leaves the slot without an owner"]
    redirects = owner and any(
        token.startswith(f"[{case.slot}->") for token in owner.local_view()[owner.id]
    )
    if not redirects and any(count_keys(node) for node in masters if node is not owner):
        found.append("leaves orphaned keys")
    if sum(map(count_keys, masters)) < len(case.keys):
        found.append("deletes keys")
    return found


@pytest.mark.parametrize(
    "corrupt", [*WITH_UNSAFE_ACTIONS, pytest.param(source_updated_first, id="unowned_slot")]
)
def test_unsafe_actions(corrupt, live_options):
    for number in itertools.count():
        with Cluster(live_options) as cluster:
            case = BrokenSlot(cluster)
            corrupt(case)
            (finding,) = cluster.diagnose()[1]["findings"]
            certain = [action for action in finding["unsafe_actions"] if action["certain"]]
            for step in certain[number]["steps"]:
                send(cluster, step, case.slot)
            wait_for(lambda: certain[number]["effect"] in assess_damage(case))
            if number + 1 == len(certain):
                return


def test_tls_and_password(tmp_path, live_options):
    with TlsCluster(live_options, tmp_path) as cluster:
        case = BrokenSlot(cluster)
        case.open()
        case.move(KEYS // 2, "AUTH", PASSWORD)
        repair(case)


def test_tls_certificates_are_verified(tmp_path, live_options, slotlab, monkeypatch):
    monkeypatch.setenv("REDISCLI_AUTH", PASSWORD)
    untrusted, untrusted_key = make_certificate(tmp_path, "untrusted")
    with TlsCluster(live_options, tmp_path) as cluster:
        diagnose = ["diagnose", "--from", cluster.nodes[0].address, "--tls"]
        trust = ["--cacert", cluster.cert]
        identity = ["--cert", cluster.cert, "--key", cluster.key]
        assert slotlab.output(*diagnose, *trust, *identity).startswith("OK")
        for expected, options in [
            ("certificate verify failed", ["--cacert", untrusted, *identity]),
            ("certificate verify failed", identity),  # the system trust store
            ("cannot load CA certificates", ["--cacert", tmp_path / "missing.pem"]),
            ("cannot load the private key", [*trust, *identity[:-1], untrusted_key]),
            # The server rejects these clients with an alert or a connection reset.
            ("cannot query", trust),
            ("cannot query", [*trust, "--cert", untrusted, "--key", untrusted_key]),
        ]:
            slotlab.expect_error(expected, *diagnose, *options)
        cluster.configure("tls-auth-clients", "no")
        assert slotlab.output(*diagnose, *trust).startswith("OK")


@contextlib.contextmanager
def writing(node):
    """Writes keys continuously; half of them expire after 5 ms."""
    stop = threading.Event()

    def write():
        for number in itertools.count():
            call(node, "SET", f"{{b}}w{number}", "v", *(["PX", 5] if number % 2 else []))
            if stop.wait(0.001):
                return

    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield
        assert writer.is_alive()
    finally:
        stop.set()
        writer.join()


def test_concurrent_writes(live_options):
    """Writes neither prevent an all-clear nor mask an orphaned key."""
    with Cluster(live_options, replicas=1) as cluster:
        case = BrokenSlot(cluster)
        cluster.use_acl_user("+info", "+cluster", "+multi", "+exec", "+select")
        with writing(case.source):
            for _ in range(5):
                status, report = cluster.diagnose()
                assert status == 0, report
        slot = servers.key_slot("c")  # owned by the target
        call(case.source, "CLUSTER", "SETSLOT", slot, "IMPORTING", case.target.id)
        call(case.source, "ASKING")
        call(case.source, "SET", "c", "orphan")
        call(case.source, "CLUSTER", "SETSLOT", slot, "STABLE")
        with writing(case.source):
            status, report = cluster.diagnose()
        assert status == 1 and report["findings"][0]["keys"] == {case.source.address: 1}, report


def test_user_cannot_count_keys(live_options):
    with Cluster(live_options) as cluster:
        closed_too_early(BrokenSlot(cluster))
        cluster.use_acl_user("+info", "+cluster|nodes", "+cluster|info")
        status, report = cluster.diagnose()
        assert status == 3 and "NOPERM" in report["unknown"][0], report


def assert_stops(cluster, finding):
    with pytest.raises(PlanAborted):
        execute(cluster, finding)


def test_stale_plan(live_options):
    with Cluster(live_options) as cluster:
        case = BrokenSlot(cluster)
        half_moved(case)
        (finding,) = cluster.diagnose()[1]["findings"]
        execute(cluster, finding)
        cluster.settle()
        servers.migrate_keys(case.target, case.bystander, case.slot, case.keys)
        case.set(case.bystander, "NODE", case.bystander.id)
        case.set(case.target, "NODE", case.bystander.id)
        cluster.settle()
        assert_stops(cluster, finding)
        for step in finding["steps"]:  # also if the operator resumes in the middle
            assert_stops(cluster, {**finding, "preconditions": [], "steps": [step]})
        assert not find_problem(cluster, case.keys)


def test_target_misses_its_step(live_options):
    """The source must not release a slot that the target has not taken."""
    with Cluster(live_options) as cluster:
        case = BrokenSlot(cluster)
        all_keys_moved(case)
        (finding,) = cluster.diagnose()[1]["findings"]
        steps = [step for step in finding["steps"] if step["node"] != case.target.address]
        assert_stops(cluster, {**finding, "steps": steps})
        assert case.slot in case.source.claims()
        repair(case)


def diagnose_slot(case):
    return next(
        item for item in case.cluster.diagnose()[1]["findings"] if case.slot in item["slots"]
    )


def assert_no_plan(case, reason):
    finding = diagnose_slot(case)
    assert not finding["steps"] and reason in finding["no_plan"], finding


def test_migrate_would_evict_or_fail(live_options):
    with Cluster(live_options) as cluster:
        case = BrokenSlot(cluster)
        half_moved(case)
        call(case.source, "SETRANGE", case.keys[-1], 30_000_000, "x")
        for limit, policy, evicts in [
            ("20mb", "allkeys-lru", True),
            ("20mb", "noeviction", False),
            ("1gb", "allkeys-lru", False),
        ]:
            call(case.target, "CONFIG", "SET", "maxmemory", limit)
            call(case.target, "CONFIG", "SET", "maxmemory-policy", policy)
            finding = diagnose_slot(case)
            assert ("evicts" in finding["no_plan"]) == evicts != bool(finding["steps"]), finding
        call(case.source, "CLUSTER", "DELSLOTS", 0)
        wait_for(lambda: case.source.info("cluster_state") == "fail")
        assert_no_plan(case, "cluster is down")


def test_unassigned_while_half_moved(live_options):
    """MIGRATE fails for an unassigned slot, although a restart would assign it."""
    with Cluster(live_options) as cluster:
        case = BrokenSlot(cluster)
        half_moved(case)
        slot_dropped_by_all(case)
        execute(cluster, diagnose_slot(case))


class OneSlotCluster(Cluster):
    """The first master owns only the slot that BrokenSlot uses."""

    def run_checked(self, *_create):
        slot = servers.key_slot("b")
        ranges = [[slot], range(slot), range(slot + 1, servers.SLOTS)]
        for epoch, (node, slots) in enumerate(zip(self.nodes, ranges), 1):
            call(node, "CLUSTER", "ADDSLOTS", *slots)
            call(node, "CLUSTER", "SET-CONFIG-EPOCH", epoch)
        for node, other in itertools.combinations(self.nodes, 2):
            call(node, "CLUSTER", "MEET", "127.0.0.1", other.port)


def test_last_slot(live_options):
    """The source must not become a replica while it has a key of another slot."""
    with OneSlotCluster(live_options) as cluster:
        case = BrokenSlot(cluster)
        half_moved(case)
        finding = diagnose_slot(case)
        assert finding["steps"] and "become a replica" in finding["data_loss"], finding
        other = ("CLUSTER", "SETSLOT", servers.key_slot("a"))
        for command in ([*other, "IMPORTING", case.bystander.id], ["ASKING"], ["SET", "a", "here"]):
            call(case.source, *command)
        assert_no_plan(case, "last slot")
        call(case.source, *other, "STABLE")
        assert_no_plan(case, "last slot")


def test_forgotten_master(live_options):
    """Its slots look unassigned to the others, but must not get a second owner."""
    with Cluster(live_options) as cluster:
        other, forgotten, last = cluster.nodes
        for node in (other, last):
            node("CLUSTER", "FORGET", forgotten.id)  # since 7.2, gossip may be faster
        (finding,) = cluster.diagnose()[1]["findings"]
        assert not finding["commands"] and "forgotten" in finding["no_plan"], finding
        cluster.nodes = [other, last, forgotten]
        # FORGET closes the bus links; there is no advice until they are open again.
        wait_for(lambda: "CLUSTER MEET" in json.dumps(cluster.diagnose()[1]["findings"]))


def test_dead_master(live_options):
    with Cluster(live_options, 1, ["--cluster-replica-no-failover", "yes"]) as cluster:
        cluster.kill(cluster.nodes[0])
        status, report = cluster.diagnose()
        (finding,) = report["findings"]
        assert status == 1 and not finding["commands"], report
        assert "replication offsets" in finding["next_step"], report


def test_other_databases(live_options):
    """Valkey 9 and later."""
    with Cluster(live_options, config=["--cluster-databases", "16"]) as cluster:
        case = BrokenSlot(cluster)
        for command in (["SELECT", 3], ["SET", "{b}other", "here"], ["SELECT", 0]):
            call(case.source, *command)
        assert cluster.diagnose()[0] == 0
        half_moved(case)
        (finding,) = cluster.diagnose()[1]["findings"]
        assert not finding["commands"] and "database" in finding["no_plan"], finding
        assert finding["keys"][case.source.address] == KEYS // 2 + 1, finding


def test_atomic_migration(live_options):
    """Redis 8.4, Valkey 9 and later. Keys that the migration has copied are not orphans."""
    with Cluster(live_options, config=["--enable-debug-command", "local"]) as cluster:
        case = BrokenSlot(cluster)
        if "valkey_version" in case.source("INFO", "server"):
            call(case.source, "DEBUG", "SLOTMIGRATION", "PREVENT-PAUSE", 1)
            call(
                case.source,
                "CLUSTER",
                "MIGRATESLOTS",
                "SLOTSRANGE",
                case.slot,
                case.slot,
                "NODE",
                case.target.id,
            )
        else:
            call(case.source, "DEBUG", "ASM-FAILPOINT", "migrate-main-channel", "handoff-prep")
            call(case.target, "CLUSTER", "MIGRATION", "IMPORT", case.slot, case.slot)
        wait_for(
            lambda: (
                count_keys(case.target)
                or case.target("CLUSTER", "COUNTKEYSINSLOT", case.slot) != "0"
            )
        )
        findings = cluster.diagnose()[1]["findings"]
        assert [finding["atomic_migration"] for finding in findings] == [True], findings
        execute(cluster, findings[0])
        wait_for(lambda: cluster.diagnose()[0] == 0)
        assert not find_problem(cluster, case.keys)
