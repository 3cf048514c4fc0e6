"""Broken slots, unusual keys, clients and other tools."""

import contextlib
import itertools
import json
import os
import random
import signal
import subprocess
import threading
import time

from .lab import NEVER, PASSWORD, case, list_conditions
from .nodes import SLOTS, TAG, Connection, Error, Node, raw, slot_of, until


@case("half-moved", 20, 5, core=True)
@case("renamed-config", 20, 5, 'rename-command CONFIG ""')
@case("nothing-moved", 20, 0)
@case("all-moved", 20, 20)
@case("mostly-moved", 2000, 1500)
@case("keys-100k", 100000, 50000)
def half_moved(lab, count, moved, *config):
    lab.cluster(*config)
    lab.half(count=count, moved=moved)
    assert lab.diagnose()["findings"][0]["commands"]
    report = lab.repair()
    assert report["keys_before"] == report["keys_after"] == count
    events = list(map(json.loads, (lab.dir / report["journal"]).read_text().splitlines()))
    assert sum(event["keys"] for event in events if event["event"] == "command") == count - moved
    assert lab.repair()["commands"] == 0


@case("not-confirmed")
def not_confirmed(lab):
    lab.cluster()
    lab.half()
    before = lab.fingerprint()
    for reply in "", "no\n", "yes please\n":
        assert lab.finish(lab.start_on_cluster("repair"), reply)["outcome"] == "declined"
    assert lab.attempt("--journal", "missing/journal")["exit"] == 2
    assert lab.fingerprint() == before and not list(lab.dir.glob("*.jsonl"))
    assert lab.attempt_after(lambda: None)["exit"] == 0
    lab.verify()


@case("source-updated-first", 20, "a NODE b", core=True)
@case("source-not-updated", 20, "b NODE b")
@case("stranded-keys", 5, "a STABLE", "b STABLE")
@case("migrating-state-lost", 5, "a STABLE")
@case("importing-state-lost", 5, "b STABLE")
@case("importing-only", 0, "a STABLE")
@case("migrating-only", 0, "b STABLE")
@case("two-importers", 5, "c IMPORTING a")
@case("redirected-to-third-node", 5, "c IMPORTING a", "a MIGRATING c")
def after_setslot(lab, moved, *commands):
    nodes = dict(zip("abc", lab.cluster()))
    lab.half(moved=moved)
    for node, action, *peer in map(str.split, commands):
        nodes[node].setslot(100, action, *map(nodes.get, peer))
    lab.repair()


@case("slot-dropped-by-owner", 1, False)
@case("slot-dropped-by-all", 3, False)
@case("slot-dropped-while-half-moved", 3, True, valkey=NEVER)
def slot_dropped(lab, count, is_open):
    nodes = lab.cluster()
    (lab.half if is_open else lab.fill)(100)
    for node in nodes[:count]:
        node("CLUSTER", "DELSLOTS", 100)
    if count == len(nodes):
        lab.expect_refusal("former-owner-known")
        nodes[0]("CLUSTER", "ADDSLOTS", 100)
    lab.repair()


@case("slot-taken-by-two", (1, 1), (2, 2))
@case("bystander-has-wrong-owner", (2, 1))
def disputed_empty_slot(lab, *assignments):
    """Gossip changes such a slot at any time, which can stop the first run."""
    nodes = lab.cluster()
    for node, owner in assignments:
        nodes[node].setslot(100, "NODE", nodes[owner])
    lab.attempt()
    lab.repair()


def restore_duplicates(lab, report):
    """Loads the saved copies into a new standalone server, as the documentation describes."""
    scratch = Node(lab)
    scratch.kill()
    scratch.start("--cluster-enabled", "no")
    path = lab.dir / report["duplicates_file"]
    assert path.stat().st_mode & 0o777 == 0o600
    command = [lab.options.tool, "-p", str(scratch.port)]
    subprocess.run(command, input=path.read_bytes(), check=True, capture_output=True)
    return scratch


@case("duplicate-key", False, core=True)
@case("stranded-duplicate-key", True, core=True)
def duplicate_key(lab, stranded):
    a, b, _ = lab.cluster()
    key = TAG[100] + b'\0\xff"\n'
    lab.put(key, "SET", b"older\0", ttl=9000)
    lab.half()
    lab.migrate(a, b, [key], "COPY")
    lab.put(key, "SET", "newer")
    for node in (a, b) if stranded else ():
        node.setslot(100, "STABLE")
    (lab.dir / "blocked.duplicates").mkdir()
    assert lab.attempt("--journal", "blocked")["exit"] == 2
    report = lab.repair()
    scratch = restore_duplicates(lab, report)
    assert report["duplicates"] == 1
    assert scratch("GET", key) == b"older\0" and scratch("TTL", key) > 8000


@case("multi-db", False, core=True, redis=NEVER, valkey=(9, 0))
@case("multi-db-stranded", True, redis=NEVER, valkey=(9, 0))
def multi_db(lab, stranded):
    a, b, _ = lab.cluster("cluster-databases 16")
    lab.fill(100, db=1)
    keys = lab.fill(100, db=15)
    lab.half()
    lab.migrate(a, b, keys[1:4], db=15)
    lab.migrate(a, b, keys[:1], "COPY", db=15)
    for node in (a, b) if stranded else ():
        node.setslot(100, "STABLE")
    scratch = restore_duplicates(lab, lab.repair())
    with scratch.database(15):
        assert scratch("GET", keys[0]) == b"15000"


@case("multi-db-without-database-0", redis=NEVER, valkey=(9, 0))
def multi_db_without_database_0(lab):
    a, b, _ = lab.cluster("cluster-databases 16")
    keys = lab.fill(100, db=7)
    lab.half(count=0, moved=0)
    lab.migrate(a, b, keys[:5], db=7)
    lab.repair()


@case("multi-db-wrong-dialect", redis=NEVER, valkey=(9, 0))
def multi_db_wrong_dialect(lab):
    lab.cluster("cluster-databases 16")
    lab.fill(100, db=1)
    lab.half()
    lab.expect_refusal("one-version", "--dialect", "redis-7.0")
    lab.repair()


@case("multi-db-missing-on-target", redis=NEVER, valkey=(9, 0))
def multi_db_missing_on_target(lab):
    """MIGRATE would store the keys of database 3 in the target's database 0."""
    _, b, _ = lab.cluster("cluster-databases 16")
    b.kill()
    b.start("--cluster-databases", "1")
    until(lambda: not lab.find_topology_problem())
    lab.fill(100, db=3)
    lab.half()
    assert "cluster-databases" in lab.expect_no_change()["reason"]


@case("duplicate-key-without-owner")
def duplicate_key_without_owner(lab):
    """The former owner's copy wins, in both orders of the addresses."""
    a, b, _ = lab.cluster()
    for slot, owner, other in (100, a, b), (6000, b, a):
        key = lab.half(slot, other)[-1]
        lab.migrate(owner, other, [key], "COPY")
        lab.put(key, "SET", "newer")
        owner.setslot(slot, "STABLE")
        other.setslot(slot, "STABLE")
    a("CLUSTER", "DELSLOTS", 100)
    b("CLUSTER", "DELSLOTS", 6000)
    lab.repair()


@case("last-slot", False)
@case("last-slot-with-orphans", True)
def last_slot(lab, has_orphans):
    """The source must not become a replica while it has keys of another slot."""
    nodes = lab.cluster(masters=4, owner=lambda slot: 3 if slot == 100 else slot * 3 // SLOTS)
    if has_orphans:
        lab.strand(200, target=nodes[3])
    lab.half()
    lab.repair()


@case("two-masters")
def two_masters(lab):
    lab.cluster(masters=2)
    lab.half()
    lab.repair()


@case("keys-on-three-masters")
def keys_on_three_masters(lab):
    a, _, c = lab.cluster(replicas=(0, 1, 2))[:3]
    keys = lab.half()
    c.setslot(100, "IMPORTING", a)
    lab.migrate(a, c, keys[-3:])
    lab.repair()


@case("first-slot")
def first_slot(lab):
    nodes = lab.cluster(masters=4, owner=lambda slot: slot * 3 // SLOTS)
    lab.half(target=nodes[3])
    lab.repair()


@case("key-200k-name", TAG[100] + b"x" * 200000)
@case("key-dash", b"-x" + TAG[100], b"--help" + TAG[100])
@case("key-empty", b"")
@case("key-is-a-keyword", b"KEYS", b"{KEYS}AUTH")
@case("key-all-bytes", TAG[100] + bytes(range(256)))
@case("key-nul", TAG[100] + b"a\0b")
@case("key-newline", TAG[100] + b"a\nb")
@case("key-spaces-quotes", *(TAG[100] + key for key in (b" a ", b"it's", b'"q', b"\\n", b"$(id)*")))
def unusual_keys(lab, *keys):
    lab.cluster()
    for key in keys:
        lab.put(key, "SET", b"value\0\n" + key[:50])
    slot = slot_of(keys[0])
    lab.half(slot, next(node for node in lab.nodes if node is not lab.first_owner[slot]))
    lab.repair()


@case("large-value")
def large_value(lab):
    """It exceeds the limit for replies."""
    lab.cluster("rdbcompression no")
    lab.put(TAG[100] + b"large", "SET", b"x" * 70_000_000)
    lab.half()
    lab.repair()


@case("expired-keys")
def expired_keys(lab):
    """GETKEYSINSLOT lists keys that have expired but were not deleted yet."""
    a, _, _ = lab.cluster(*["enable-debug-command yes"] * (lab.version >= (7, 0)))
    a("DEBUG", "SET-ACTIVE-EXPIRE", 0)
    a.many([("SET", TAG[100] + raw(i), "v", "PX", 1) for i in range(300)])
    lab.half()
    lab.repair()


@case("types-and-ttls")
def types_and_ttls(lab):
    lab.cluster()
    values = dict.fromkeys(["RPUSH", "SADD", "HSET", "ZADD", "PFADD"], range(2000))
    values |= {"XADD": ["1-1", "f", "v"], "SET": [bytes(range(256)) * 4000]}
    for command, ttl in itertools.product(values, [0, 9000]):
        lab.put(TAG[100] + raw(f"{command}{ttl}"), command, *values[command], ttl=ttl)
    lab.half()
    lab.repair()


@contextlib.contextmanager
def repeating(action, interval):
    stop = threading.Event()

    def repeat():
        while not stop.wait(interval):
            action()

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
        assert thread.is_alive()
    finally:
        stop.set()
        thread.join()


def make_client(lab):
    """Returns a function that follows redirections, and returns whether a command succeeded."""
    links = {node.port: Connection(node) for node in lab.nodes}

    def send(*command):
        port, prefix = lab.nodes[0].port, []
        for _ in range(5):
            reply = links[port].many([*prefix, command])[-1]
            if not isinstance(reply, Error):
                return True
            if reply.startswith(("ASK", "MOVED")):
                port = int(reply.rpartition(":")[2])
                prefix = [("ASKING",)] if reply.startswith("ASK") else []
        return False

    return send


@case("writers", core=True)
def writers(lab):
    """Every acknowledged increment must count. New and expiring keys are not drift."""
    lab.cluster()
    keys, send = lab.half(count=2000, moved=500), make_client(lab)
    choose = random.Random(1).choice

    def write():
        key = choose(keys)
        if send("INCR", key):
            lab.data[0, key].value = raw(int(lab.data[0, key].value) + 1)
        send("SET", key + b"-expiring", "v", "PX", 5)

    with repeating(write, 0.001):
        assert lab.attempt("--batch", 10, "--batch-interval", "2ms")["exit"] == 0
    until(lambda: b"expires=0" in lab.nodes[1]("INFO", "keyspace"))
    lab.verify()


@case("diagnosis-under-writes", core=True)
def diagnosis_under_writes(lab):
    """Writes neither prevent an all-clear nor mask an orphaned key."""
    a, *_ = lab.cluster()
    lab.log_in("monitor", "+info +cluster +multi +exec +select")
    send, numbers = make_client(lab), itertools.count()

    def write():
        number = next(numbers)
        assert send("SET", TAG[100] + raw(number), "v", *(["PX", 5] if number % 2 else []))

    with repeating(write, 0.001):
        assert [lab.diagnose()["exit"] for _ in range(5)] == [0] * 5
        lab.strand(6000, target=a, count=1, moved=1)
        assert lab.diagnose()["findings"][0]["keys"] == {a.address: 1}


@case("open-300", range(100, 400))
@case("open-300-scattered", range(100, 1000, 3))
def many_open(lab, slots):
    lab.cluster()
    for slot in slots:
        lab.half(slot, count=3, moved=1)
    lab.repair()


@case("open-in-a-cycle", core=True)
def open_in_a_cycle(lab):
    """Each handover needs a new epoch. Concurrent bumps would collide and lose slots."""
    a, b, c = lab.cluster()
    for slot, target in (100, b), (101, b), (6000, c), (12000, a):
        lab.half(slot, target)
    lab.repair()


@case("fragmented", 32)
@case("fragmented-into-single-slots", 1)
def fragmented(lab, length):
    lab.cluster(owner=lambda slot: slot // length % 3)
    lab.half(96)
    lab.repair()


@case("mixed-faults")
def mixed_faults(lab):
    a, b, c = lab.cluster()
    lab.fill(400)
    lab.fill(13000)
    lab.half(100)
    lab.strand(6000, target=c)
    lab.half(12000, a, moved=20)
    c.setslot(12000, "NODE", a)
    c.setslot(400, "IMPORTING", a)
    c.setslot(13000, "MIGRATING", b)
    b("CLUSTER", "DELSLOTS", 7000)
    lab.repair()


@case("epochs-collide")
def epochs_collide(lab):
    a, b, _ = lab.cluster()
    lab.half()
    a("CLUSTER", "BUMPEPOCH")
    b("CLUSTER", "BUMPEPOCH")
    lab.repair()


def start_reshard(lab, source, target, count):
    command = [lab.options.tool, "--cluster", "reshard", lab.entry, "--cluster-yes"]
    command += ["--cluster-from", source.id, "--cluster-to", target.id]
    tool = subprocess.Popen(
        [*command, "--cluster-slots", str(count)],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    lab.cleanup.callback(tool.kill)
    return tool


@case("two-reshards")
def two_reshards(lab):
    """Keys that the reshards themselves have deleted do not count against the repair."""
    a, b, c = lab.cluster()
    for slot in [*range(300), *range(5462, 5762)]:
        lab.fill(slot, 2)
    for tool in [start_reshard(lab, a, b, 300), start_reshard(lab, b, c, 300)]:
        tool.wait(300)
    time.sleep(16)  # half the node timeout: all nodes have exchanged heartbeats
    left = {key for node in lab.nodes for key in node("KEYS", "*")}
    lab.data = {name: entry for name, entry in lab.data.items() if name[1] in left}
    lab.repair()


@case("other-tool-is-migrating", core=True)
def other_tool(lab):
    a, b, _ = lab.cluster()
    keys = lab.half()
    report = lab.attempt_after(lambda: lab.migrate(a, b, keys[5:6]))
    assert (report["outcome"], report["commands"]) == ("drift", 0)
    lab.repair()


@case("stale-plan", core=True)
def stale_plan(lab):
    """Between plan and confirmation, another operator finishes the move and rebalances."""
    a, b, c = lab.cluster()
    keys = lab.half()

    def hand_over(slot, source, target):
        target.setslot(slot, "NODE", target)
        until(lambda: all(node.owners()[slot] == target.id for node in lab.nodes))
        source.setslot(slot, "NODE", target)

    def rebalance():
        lab.migrate(a, b, keys[5:])
        hand_over(100, a, b)
        c.setslot(100, "IMPORTING", b)
        b.setslot(100, "MIGRATING", c)
        lab.migrate(b, c, keys)
        hand_over(100, b, c)
        lab.half(101, moved=20)
        hand_over(101, a, b)
        for node in lab.nodes:
            node("CONFIG", "RESETSTAT")  # only the state shows the change

    report = lab.attempt_after(rebalance)
    assert (report["exit"], report["outcome"], report["commands"]) == (1, "drift", 0)
    lab.repair()


@case("repair-interrupted", "interrupted")
@case("closed-during-repair", "drift")
def disturbed(lab, outcome):
    a, b, _ = lab.cluster()
    lab.half(count=5000)
    child = lab.start_on_cluster("repair", "--yes", "--batch", 1, "--batch-interval", "20ms")
    until(lambda: b.count_keys() > 15)
    if outcome == "drift":
        a.setslot(100, "STABLE")
    else:
        child.send_signal(signal.SIGINT)
    assert lab.finish(child)["outcome"] == outcome and b.count_keys() < 2500
    lab.repair()


@case("target-restarts-empty")
def target_restarts_empty(lab):
    _, b, _ = lab.cluster()
    lab.half(count=1000)
    child = lab.start_on_cluster("repair", "--yes", "--batch", 1, "--batch-interval", "20ms")
    until(lambda: b.count_keys() > 15)
    b.kill()
    b.start()
    report = lab.finish(child)
    assert report["outcome"] == "drift" and "has restarted" in report["reason"]


def start_atomic_migration(lab, save_delay_us, behind_bgsave=False):
    a, b, *_ = lab.cluster("repl-timeout 3600", password=PASSWORD)
    for i in range(600):
        lab.put(TAG[100 + i % 3] + raw(i), "SET", os.urandom(8000))
    a("CONFIG", "SET", "rdb-key-save-delay", save_delay_us)
    if behind_bgsave:
        a("BGSAVE")
    if lab.product == "valkey":
        a("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 100, 102, "NODE", b.id)
    else:
        b("CLUSTER", "MIGRATION", "IMPORT", 100, 102)
    until(lambda: lab.jobs(a))
    return a, b


@case("atomic-mid-snapshot", False, core=True, redis=(8, 4), valkey=(9, 0))
@case("atomic-behind-bgsave", True, redis=(8, 4), valkey=(9, 0))
def atomic_stalled(lab, behind_bgsave):
    a, b = start_atomic_migration(lab, 100000, behind_bgsave)
    until(lambda: behind_bgsave or b.count_keys() > 5 or b("CLUSTER", "COUNTKEYSINSLOT", 100))
    os.killpg(a.process.pid, signal.SIGSTOP)  # the snapshot child stays stopped
    a.process.send_signal(signal.SIGCONT)
    report = lab.attempt()
    assert (report["exit"], report["outcome"], report["commands"]) == (1, "refused", 0)
    assert "no-atomic-migration" in list_conditions(report["diagnosis"], "unmet")
    assert lab.jobs(a) and a.owners()[100] == a.id


@case("atomic-target-restarted", 1, redis=(8, 4), valkey=(9, 0))
@case("atomic-source-restarted", 0, redis=(8, 4), valkey=(9, 0))
def atomic_restarted(lab, index):
    a, b = start_atomic_migration(lab, 100000)
    until(lambda: b.count_keys() > 5 or b("CLUSTER", "COUNTKEYSINSLOT", 100))
    node = lab.nodes[index]
    node("CONFIG", "SET", "rdb-key-save-delay", 0)
    node.link.socket.sendall(b"SHUTDOWN SAVE\r\n")
    node.process.wait(60)
    node.start()
    report = lab.attempt()
    if report["outcome"] == "refused":  # Redis starts the migration again
        assert report["commands"] == 0
        assert "no-atomic-migration" in list_conditions(report["diagnosis"], "unmet")
        for each in b, a:
            each("CLUSTER", "MIGRATION", "CANCEL", "ALL")
    lab.repair()


@case("atomic-in-progress", redis=(8, 4), valkey=(9, 0))
def atomic_in_progress(lab):
    a, b = start_atomic_migration(lab, 30000)
    assert lab.attempt()["outcome"] == "refused"
    until(lambda: a.owners()[100] == b.id and not lab.jobs(a))
    until(lambda: lab.diagnose()["exit"] == 0)
    lab.verify()


@case("unsafe-stable", 5, "SETSLOT STABLE", "leaves orphaned keys")
@case("unsafe-early-handover", 5, "before all keys", "deletes keys")
@case("unsafe-take-back", 20, "take the slot back", "leaves orphaned keys", valkey=NEVER)
def unsafe_action(lab, moved, name, effect):
    """An action that the report calls certainly unsafe must do the stated damage."""
    a, b, _ = lab.cluster()
    lab.half(moved=moved)
    if moved == 20:
        a.setslot(100, "NODE", b)
    actions = lab.diagnose()["findings"][0]["unsafe_actions"]
    (action,) = (each for each in actions if name in each["command"])
    assert action["certain"] and action["effect"] == effect
    for step in action["steps"]:
        {a.address: a, b.address: b}[step["node"]](*step["command"])
    if effect == "deletes keys":
        until(lambda: lab.find_damage() == {"missing": 20 - moved})
    else:
        until(lambda: lab.find_damage() == {"missing": moved, "surplus": moved})
