"""Runs the script of docs/howto/interrupted-reshard.md on ordinary servers."""

import contextlib
import os
import re
import signal
import subprocess

import pytest

import servers
from harness import ROOT

GUIDE = ROOT / "docs/howto/interrupted-reshard.md"
SLOT = servers.key_slot("b")
NAMES = [*(b"%d" % i for i in range(30)), b"a b", b"a\nb\r\n", b"\0\xff", b"'\"\\", b"*", b"1) $x"]
KEYS = [b"{b}" + name for name in NAMES]


class Cluster(servers.Cluster):
    """Three masters, of which the first moves SLOT with KEYS in each database to the second."""

    def __init__(self, options, replicas=0):
        super().__init__(options, 3, replicas)
        self.databases = [1, 0] if options.dialect.startswith("valkey") else [0]

    def server_args(self, _port):
        args = "--cluster-node-timeout 1500 --repl-diskless-sync-delay 0".split()
        return args + ["--cluster-databases", "2"] * (1 in self.databases)

    def interrupt(self, moved):
        a, b = self.nodes[:2]
        self.wait_for_replicas()
        for _ in self.select_each(a):
            assert a("MSET", *(word for key in KEYS for word in (key, key.hex()))) == "OK"
        setslot(b, "IMPORTING", a.id)
        setslot(a, "MIGRATING", b.id)
        for db in self.select_each(a):
            assert a("MIGRATE", "127.0.0.1", b.port, "", db, 5000, "KEYS", *moved) == "OK"
        return list(self.nodes)

    def select_each(self, node):
        for db in self.databases:
            assert node("SELECT", db) == "OK"
            yield db

    def wait_for_replicas(self):
        assert servers.wait_until(
            lambda: not any("link_status:down" in node("INFO") for node in self.nodes))

    def wait_for_promotion(self, heir):
        assert servers.wait_until(
            lambda: all("master" in node.local_view()[heir.id][2] for node in self.nodes))
        self.wait_for_replicas()

    def resume(self, source, target, slots=(SLOT, SLOT + 1)):
        def join(role):
            others = (node for node in self.nodes if node not in (source, target))
            return " ".join(node.address for node in others if node("ROLE")[0] == role)

        text = GUIDE.read_text(encoding="utf-8")
        inputs = {"CLI": self.options.tool, "S": source.address, "D": target.address,
                  "OTHER_MASTERS": join("master"), "REPLICAS": join("slave"),
                  "SLOTS": "\n".join(map(str, slots))}
        assert set(re.findall(r" ([A-Z_]+)=", text)) == set(inputs)
        (script,) = re.findall(r"(?ms)^```bash\n(.*?)^```$", text)
        return subprocess.run(["bash", "-c", script], env=os.environ | inputs, timeout=60,
                              check=False).returncode

    def list_slots(self):
        return [{name: line[8:] for name, line in node.local_view().items()} for node in self.nodes]

    def assert_moved(self, target):
        def is_closed(node):
            slots = servers.parse_slots(node.local_view()[target.id])
            return SLOT in slots and SLOT + 1 not in slots and "[" not in node("CLUSTER", "NODES")

        assert servers.wait_until(lambda: all(map(is_closed, self.nodes)))
        for _ in self.select_each(target):
            assert target("MGET", *KEYS) == [key.hex() for key in KEYS]


def setslot(node, *args):
    assert node("CLUSTER", "SETSLOT", SLOT, *args) == "OK"


@pytest.fixture
def start(live_options):
    with contextlib.ExitStack() as stack:
        yield lambda replicas=0: stack.enter_context(Cluster(live_options, replicas))


def test_source_is_killed_with_a_key_on_both_sides(start):
    cluster = start(replicas=1)
    a, b, _, a1 = cluster.interrupt(KEYS[:20])
    assert b("ASKING") == b("SET", KEYS[20], "no client reads this") == "OK"
    assert a("WAIT", 1, 5000) == "1"
    os.kill(int(re.search(r"process_id:(\d+)", a("INFO"))[1]), signal.SIGKILL)
    cluster.nodes.remove(a)
    cluster.wait_for_promotion(a1)
    assert cluster.resume(a1, b) == 0
    cluster.assert_moved(b)


def test_both_sides_have_failed_over(start):
    cluster = start(replicas=2)
    *_, a1, b1 = cluster.interrupt(KEYS[:20])
    for heir in (b1, a1):
        assert heir("CLUSTER", "FAILOVER") == "OK"
        cluster.wait_for_promotion(heir)
    assert cluster.resume(a1, b1) == 0
    cluster.assert_moved(b1)


def test_slot_has_no_owner(start):
    cluster = start()
    a, b, _ = cluster.interrupt(KEYS)
    setslot(b, "STABLE")
    setslot(a, "NODE", b.id)
    assert not any(SLOT in node.claims() for node in cluster.nodes)
    for _ in range(2):  # The second run finds nothing to do.
        assert cluster.resume(a, b) == 0
        cluster.assert_moved(b)


def test_last_slot_of_the_source(start):
    cluster = start()
    a, b, _ = cluster.interrupt(KEYS[:20])
    for node in cluster.nodes:
        assert node("CONFIG", "SET", "cluster-require-full-coverage", "no") == "OK"
    assert a("CLUSTER", "DELSLOTS", *(a.claims() - {SLOT})) == "OK"
    assert cluster.resume(a, b, [SLOT]) == 0
    cluster.assert_moved(b)


def test_stops_at_a_third_shard_and_at_each_error(start):
    cluster = start()
    a, b, c = cluster.interrupt(KEYS[:20])
    before = cluster.list_slots()
    assert cluster.resume(a, b, [SLOT, min(c.claims())]) != 0
    assert cluster.list_slots() == before
    for node, command in [(c, "cluster|nodes"), (b, "cluster|setslot"), (a, "info"),
                          (a, "cluster|getkeysinslot"), (b, "restore-asking"),
                          *[(a, "select")] * (1 in cluster.databases)]:
        assert node("ACL", "SETUSER", "default", f"-{command}") == "OK"
        assert cluster.resume(a, b) != 0, command
        assert node("ACL", "SETUSER", "default", "+@all") == "OK"
        assert cluster.list_slots() == before, command
    assert cluster.resume(a, b) == 0
    cluster.assert_moved(b)
