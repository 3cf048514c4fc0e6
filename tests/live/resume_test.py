"""Runs docs/howto/resume.py on ordinary servers, as an operator would.

These cases need real time, a real disk or real TLS. resume_states_test.py varies the state.
"""

import contextlib
import os
import re
import signal
import subprocess
import sys

import pytest

import servers
from harness import HANG_SECONDS, ROOT, wait_until

GUIDE, SCRIPT = ROOT / "docs/howto/interrupted-reshard.md", ROOT / "docs/howto/resume.py"
SLOT = servers.key_slot("b")
NAMES = [*(b"%d" % i for i in range(30)), b"a b", b"a\nb\r\n", b"\0\xff", b"'\"\\", b"*", b"1) $x"]
KEYS = [b"{b}" + name for name in NAMES]


class Cluster(servers.Cluster):
    """Three masters, of which the first moves SLOT with KEYS in each database to the second."""

    def __init__(self, options, directory, replicas):
        super().__init__(options, 3, replicas)
        self.directory = directory  # in which the script runs
        self.databases = [1, 0] if options.dialect.startswith("valkey") else [0]

    def server_args(self, _port):
        args = "--cluster-node-timeout 1500 --repl-diskless-sync-delay 0".split()
        args += ["--enable-debug-command", "yes"]
        return args + ["--cluster-databases", "2"] * (1 in self.databases)

    def load(self):
        self.wait_for_replicas()
        for _ in self.select_each(a := self.nodes[0]):
            assert a("MSET", *(word for key in KEYS for word in (key, key.hex()))) == "OK"

    def interrupt(self, moved=KEYS[:20]):
        a, b = self.nodes[:2]
        self.load()
        setslot(b, "IMPORTING", a.id)
        setslot(a, "MIGRATING", b.id)
        for db in self.select_each(a):
            assert a("MIGRATE", "127.0.0.1", b.port, "", db, 5000, "KEYS", *moved) == "OK"
        return list(self.nodes)

    def drain_source(self):
        """Gives the other slots of the first master to the third, which has the greatest epoch."""
        a, _, c = self.nodes
        slots = a.claims() - {SLOT}
        assert c("MULTI") == "OK"
        assert c("CLUSTER", "DELSLOTS", *slots) == c("CLUSTER", "ADDSLOTS", *slots) == "QUEUED"
        assert c("EXEC") == ["OK", "OK"]
        assert servers.wait_until(lambda: a.claims() == {SLOT})
        self.settle()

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

    def fail_over(self, heir):
        master = heir.local_view()[heir.id][3]
        assert heir("CLUSTER", "FAILOVER") == "OK"
        assert servers.wait_until(
            lambda: all("slave" in node.local_view()[master][2] for node in self.nodes))
        self.wait_for_promotion(heir)

    def kill(self, node):
        """Kills a node once its replicas have all that it has."""
        offset = int(re.search(r"master_repl_offset:(\d+)", node("INFO"))[1])
        assert servers.wait_until(lambda: all(
            int(each) >= offset for each in re.findall(r",offset=(\d+)", node("INFO"))))
        os.kill(find_pid(node), signal.SIGKILL)
        self.nodes.remove(node)

    def start_script(self, *args, address=None):
        command = [sys.executable, SCRIPT, address or self.nodes[-1].address, *map(str, args)]
        return subprocess.Popen(command, cwd=self.directory, text=True, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT)

    def resume(self, *args, status=0, **options):
        """Returns the output in one line. Unless it has begun a repair, nothing may change."""
        before = self.list_state()
        process = self.start_script(*args, **options)
        output = process.communicate(timeout=HANG_SECONDS)[0]
        assert status in (process.returncode, None) and "Traceback" not in output, output
        if status == 2 or "--apply" not in args:
            assert self.list_state() == before
        return " ".join(output.split())

    def list_state(self):
        return [({name: line[8:] for name, line in node.local_view().items()},
                 node("DEBUG", "DIGEST")) for node in self.nodes if node("ROLE")[0] == "master"]

    def assert_moved(self, target):
        for node in self.nodes:
            slots = servers.parse_slots(node.local_view()[target.id])
            assert SLOT in slots and SLOT + 1 not in slots and "[" not in node("CLUSTER", "NODES")
        for _ in self.select_each(target):
            assert target("MGET", *KEYS) == [key.hex() for key in KEYS]


def setslot(node, *args):
    assert node("CLUSTER", "SETSLOT", SLOT, *args) == "OK"


def find_pid(node):
    return int(re.search(r"process_id:(\d+)", node("INFO"))[1])


def name_move(node, slot=SLOT):
    return "--slot", slot, "--to", node.address


@pytest.fixture
def start(live_options, tmp_path):
    with contextlib.ExitStack() as stack:
        yield lambda replicas=0: stack.enter_context(Cluster(live_options, tmp_path, replicas))


def test_a_healthy_slot_stays_where_it_is(start):
    cluster = start()
    _, b, c = cluster.nodes
    assert c("SET", "foo", 1) == "OK"
    assert "cannot see a move that has left no mark" in cluster.resume("--apply")
    assert c.address in cluster.resume("--apply", *name_move(b, 12182), status=2)


def test_the_plan_is_what_is_sent(start):
    cluster = start()
    _, b, c = cluster.interrupt()
    assert "not to " + c.address in cluster.resume("--apply", *name_move(c), status=2)
    commands = re.compile(r"\S+> CLUSTER SETSLOT \d+ \w+ \w+")
    plan = commands.findall(cluster.resume())
    assert len(plan) == 5 and commands.findall(cluster.resume("--apply")) == plan
    cluster.assert_moved(b)
    cluster.resume("--apply", *name_move(b))
    assert not any(cluster.directory.iterdir())


def test_the_only_good_copy_is_saved_and_restored_as_the_guide_says(start, live_options):
    cluster = start(replicas=1)
    a, b, _, a1 = cluster.nodes
    key = b"{b}\xff hash"
    for _ in cluster.select_each(a):
        assert a("HSET", key, "x", 1, "y", 2) == "2" and a("EXPIRE", key, 5000) == "1"
    cluster.interrupt([key, *KEYS[:20]])
    cluster.kill(a)
    cluster.wait_for_promotion(a1)
    setslot(a1, "STABLE")  # Unlike Redis, Valkey has replicated the mark.
    for _ in cluster.select_each(a1):
        assert a1("HSET", key, "z", 3) == "1"
    assert r'"{b}\xff hash"' in cluster.resume(*name_move(b))
    assert r'"{b}\xff hash"' in cluster.resume("--apply", *name_move(b))
    cluster.assert_moved(b)
    assert b("HGETALL", key) == ["z", "3"]
    (saved,) = cluster.directory.iterdir()
    saved.rename(saved.with_name("keys.redis"))
    (command,) = re.findall(r"(?m)^redis-cli -c .*", GUIDE.read_text(encoding="utf-8"))
    command = re.sub(r"redis-cli -c -h \S+ -p \d+", f"{live_options.tool} -c -p {a1.port}", command)
    subprocess.run(command, shell=True, cwd=cluster.directory, check=True)
    for _ in cluster.select_each(b):
        assert b("HMGET", key, "x", "y", "z") == ["1", "2", None]
        assert 0 < int(b("TTL", key)) <= 5000


def test_destination_is_killed(start, live_options):
    cluster = start(replicas=2)
    a, b, c, _, b1 = cluster.interrupt()
    cluster.kill(b)
    cluster.wait_for_promotion(b1)
    cluster.resume("--apply", *name_move(c), status=2)
    has_shard_ids = not live_options.dialect.startswith("redis-7.0")
    if not has_shard_ids:
        assert f"--slot {SLOT} --to" in cluster.resume("--apply", status=2)
    cluster.resume("--apply", *([] if has_shard_ids else name_move(b1)))
    cluster.assert_moved(b1)


def test_both_sides_have_failed_over(start):
    cluster = start(replicas=2)
    _, _, c, a1, b1 = cluster.interrupt()
    cluster.fail_over(b1)
    cluster.fail_over(a1)
    for wrong in (a1, c):
        assert b1.address in cluster.resume("--apply", *name_move(wrong), status=2)
    assert "is unfinished" not in cluster.resume(*name_move(b1, SLOT + 1), status=None)
    cluster.resume("--apply", *name_move(b1))
    cluster.assert_moved(b1)


def test_slot_without_an_owner_and_without_a_mark(start):
    cluster = start()
    a, b, _ = cluster.interrupt(KEYS)
    setslot(b, "STABLE")
    setslot(a, "NODE", b.id)
    assert f"--slot {SLOT} --to" in cluster.resume("--apply", status=2)
    assert b.address in cluster.resume("--apply", *name_move(a), status=2)
    cluster.resume("--apply", *name_move(b))
    cluster.assert_moved(b)


def test_a_master_keeps_its_imports_when_it_loses_its_last_slot(start):
    cluster = start()
    a, b, c = cluster.nodes
    cluster.drain_source()
    cluster.interrupt()
    assert c("SET", "foo", 1) == a("CLUSTER", "SETSLOT", 12182, "IMPORTING", c.id) == "OK"
    assert c("CLUSTER", "SETSLOT", 12182, "MIGRATING", a.id) == "OK"
    assert c("MIGRATE", "127.0.0.1", a.port, "foo", 0, 5000) == "OK"
    cluster.resume("--apply")
    cluster.assert_moved(b)
    assert a("GET", "foo") == "1"


def test_the_last_slot_of_a_dead_source_is_not_taken(start):
    cluster = start()
    cluster.drain_source()
    a, b, _ = cluster.interrupt()
    cluster.kill(a)
    assert "If a master is down" in cluster.resume("--apply", *name_move(b), status=2)


def test_source_becomes_a_replica(start):
    cluster = start()
    cluster.drain_source()
    a, b, _ = cluster.interrupt()
    cluster.resume("--apply")
    cluster.assert_moved(b)
    assert a("ROLE")[0] == "slave"


def test_migrate_gets_the_address_that_the_source_lists(start):
    cluster = start()
    _, b, _ = cluster.interrupt()
    output = cluster.resume("--apply", "--slot", SLOT, "--to", f"localhost:{b.port}",
                            address=f"localhost:{b.port}")
    assert f"MIGRATE 127.0.0.1 {b.port}" in output
    cluster.assert_moved(b)


@pytest.mark.parametrize("owner_fails_over", [False, True])
def test_source_restarts_from_an_old_snapshot(start, live_options, owner_fails_over):
    cluster = start(replicas=2)
    a, b, _, a1, b1 = cluster.nodes
    assert a("SET", "{06S}", "deleted since") == "OK"
    cluster.load()
    assert a("SAVE") == "OK"
    cluster.run_checked("reshard", a.address, "--cluster-from", a.id, "--cluster-to", b.id,
                        "--cluster-slots", 1, "--cluster-yes")
    assert b("DEL", "{06S}") == "1"
    cluster.interrupt()
    cluster.kill(a1)
    with pytest.raises(ConnectionError):
        a("DEBUG", "RESTART")
    wait_until(lambda: subprocess.run([live_options.tool, "-p", str(a.port), "PING"],
                                      capture_output=True).stdout == b"PONG\n")
    a = cluster.nodes[0] = servers.Node(a.port)
    if owner_fails_over:
        assert servers.wait_until(lambda: a.info("cluster_state") == "ok")
        cluster.fail_over(b := b1)
    if live_options.dialect.startswith("redis-7"):  # Later servers delete the outdated copies.
        assert "CLUSTER SETSLOT 0 STABLE" in cluster.resume("--apply", status=2)
        assert a("CLUSTER", "SETSLOT", 0, "STABLE") == "OK"
        assert servers.wait_until(lambda: 0 in servers.parse_slots(a.local_view()[b.id]))
    cluster.resume("--apply")
    cluster.assert_moved(b)
    assert b("GET", "{06S}") is None


def test_a_large_key_moves_alone(start):
    cluster = start()
    a, b, _ = cluster.nodes
    for number in range(5):
        assert a("SETRANGE", f"{{b}}large{number}", 200_000, "x") == "200001"
    cluster.interrupt(KEYS)
    assert a("CONFIG", "RESETSTAT") == "OK"
    cluster.resume("--apply")
    assert "cmdstat_migrate:calls=5," in a("INFO", "commandstats")
    cluster.assert_moved(b)


def test_the_destination_evicts_nothing(start):
    cluster = start()
    a, b, _ = cluster.nodes
    assert a("SETRANGE", "{b}large", 3_000_000, "x") == "3000001"
    cluster.interrupt()
    used = int(re.search(r"used_memory:(\d+)", b("INFO"))[1])
    assert b("CONFIG", "SET", "maxmemory", used + 10**6, "maxmemory-policy", "allkeys-lru") == "OK"
    assert "Raise maxmemory" in cluster.resume("--apply", status=1)
    assert b("CONFIG", "SET", "maxmemory", used + 10**8) == "OK"
    cluster.resume("--apply")
    cluster.assert_moved(b)


def test_a_running_reshard_is_refused(start):
    cluster = start()
    a, b, c = cluster.nodes
    command = cluster.tool("reshard", a.address, "--cluster-from", a.id, "--cluster-to", b.id,
                           "--cluster-slots", 5000, "--cluster-yes")
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as reshard:
        assert servers.wait_until(lambda: 0 in b.claims())
        script = cluster.start_script("--apply")
        output = script.communicate(timeout=HANG_SECONDS)[0]
        has_overlapped = reshard.poll() is None
        reshard.kill()
    assert not has_overlapped or (script.returncode == 2 and "Another program" in output), output


def test_an_acl_user(start):
    cluster = start()
    _, b, _ = cluster.interrupt()
    for node in cluster.nodes:
        assert node("ACL", "SETUSER", "ops", "on", ">s3cret", "~*", "+@all", "-config") == "OK"
        assert node("ACL", "SETUSER", "default", ">other") == "OK"
    assert "credentials" in cluster.resume("--apply", status=2)
    assert "credentials" in cluster.resume("--user", "ops", "-a", "other", status=2)
    assert b("ACL", "SETUSER", "ops", "-restore-asking") == "OK"
    assert "s3cret" not in cluster.resume("--apply", "--user", "ops", "-a", "s3cret", status=1)
    assert b("ACL", "SETUSER", "ops", "+@all") == "OK"
    assert "s3cret" not in cluster.resume("--apply", "--user", "ops", "--pass", "s3cret")
    cluster.assert_moved(b)


def test_tls(live_options, tmp_path):
    """The tests' own client has no TLS, so this uses redis-cli."""
    for name in ("own", "other"):
        subprocess.run(f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN={name} -keyout "
                       f"{name}.key -out {name}.crt".split(), cwd=tmp_path, check=True)
    tls = "--tls --cacert own.crt --cert own.crt --key own.key".split()
    ports = [servers.find_port() for _ in range(3)]
    addresses = [f"127.0.0.1:{port}" for port in ports]

    def run(*command):
        return subprocess.run([*map(str, command)], cwd=tmp_path, text=True, capture_output=True)

    def call(port, *args):
        return run(live_options.tool, *tls, "-p", port, *args).stdout.strip()

    with contextlib.ExitStack() as stack:
        for port in ports:
            settings = f"""--port 0 --tls-port {port} --bind 127.0.0.1 --cluster-enabled yes
                --cluster-config-file {port}.conf --tls-cluster yes --tls-cert-file own.crt
                --tls-key-file own.key --tls-ca-cert-file own.crt --logfile {port}.log"""
            server = subprocess.Popen([live_options.server, *settings.split()], cwd=tmp_path)
            stack.enter_context(server)
            stack.callback(server.kill)
            assert servers.wait_until(lambda: call(port, "PING") == "PONG")
        call(ports[0], "--cluster", "create", *addresses, "--cluster-yes")
        assert servers.wait_until(lambda: call(ports[0], "SET", "b", 1) == "OK")
        source = call(ports[0], "CLUSTER", "MYID")
        assert call(ports[1], "CLUSTER", "SETSLOT", SLOT, "IMPORTING", source) == "OK"
        script = [sys.executable, SCRIPT, addresses[2], "--apply"]
        assert run(*script, *tls, "--cacert", "other.crt").returncode == 2
        assert run(*script, *tls[:3]).returncode == 2
        assert run(*script, *tls).returncode == 0
        assert call(ports[1], "GET", "b") == "1"


def test_each_error_and_each_signal_ends_with_a_status(start):
    cluster = start()
    a, b, c = cluster.interrupt()
    for node, command, status in [(c, "cluster|nodes", 2), (a, "info", 2),
                                  (a, "cluster|getkeysinslot", 2), (a, "migrate", 1),
                                  *[(a, "select", 2)] * (1 in cluster.databases)]:
        assert node("ACL", "SETUSER", "default", f"-{command}") == "OK"
        script = cluster.start_script("--apply")
        output = script.communicate(timeout=HANG_SECONDS)[0]
        assert script.returncode == status and node.address in output, output
        assert node("ACL", "SETUSER", "default", "+@all") == "OK"
    for number in (signal.SIGINT, signal.SIGTERM):
        assert a("CLIENT", "PAUSE", 10**6, "WRITE") == "OK"
        script = cluster.start_script("--apply")
        next(line for line in script.stdout if " MIGRATING " in line)
        script.send_signal(number)
        assert "Stopped" in script.stdout.read() and script.wait() == 1
    assert a("CLIENT", "UNPAUSE") == "OK"
    cluster.resume("--apply")
    cluster.assert_moved(b)
