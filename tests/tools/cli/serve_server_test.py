"""Tests `slotlab serve --server`. Needs Redis 7.0 or later, or Valkey."""

import socket
import subprocess
import time

import pytest

from harness import HANG_SECONDS, ROOT, SIX_NODES, THREE_NODES, Connection, wait_until

# The controls behave as on model nodes, so these tests also run with the `cluster` below.
from cli.serve_test import (  # noqa: F401
    connect,
    test_control_port_uses_json,
    test_crash_modes,
    test_injected_replies,
    test_messages_reach_subscribers_at_other_nodes,
    test_partition_heals,
    test_paused_node_replies_after_resume,
    test_racing_commands_can_be_ordered,
    test_redirections_during_a_paused_migration,
    test_reset_restores_the_initial_state,
)


@pytest.fixture(scope="module")
def serve(slotlab, pytestconfig):
    return lambda *args: slotlab.serve(*args, "--server", pytestconfig.getoption("--server"))


@pytest.fixture(scope="module")
def shared_cluster(serve):
    cluster = serve(SIX_NODES)
    yield cluster
    assert cluster.close() == 0


@pytest.fixture
def cluster(shared_cluster):
    shared_cluster.reset()
    return shared_cluster


def test_scripts_and_large_values_survive_a_failover(cluster, connect):
    value = "x\r\n" * (6 << 20)
    script = "return redis.call('HSET', KEYS[1], 'field', ARGV[1])"
    assert connect("A").call("EVAL", script, 1, "{b}1", value) == 1
    cluster.advance("1s")
    cluster.crash("A")
    cluster.settle()
    is_intact = connect("A1").call("HGET", "{b}1", "field") == value
    assert is_intact  # a diff of the values would take minutes


def test_clock_agrees_with_clients_after_reset(cluster, connect):
    cluster.advance("10s")
    time.sleep(1)
    before = time.time()
    cluster.reset()
    seconds, microseconds = map(int, connect("B").call("TIME"))
    after = time.time()
    assert abs(seconds + microseconds / 1e6 - after) < after - before + 0.3


def test_blocking_read_does_not_advance_a_manual_clock(cluster, connect):
    cluster.clock("manual")
    reader = connect("A")
    reader.socket.sendall(b"PING\r\nBLPOP {b}list 5\r\nBLPOP {b}list 5\r\n")
    assert reader.read() == "+PONG"
    assert connect("A").call("RPUSH", "{b}list", "job") == 1
    assert reader.read() == ["{b}list", "job"]
    cluster.advance("6s")
    assert reader.read() is None


def test_commands_without_a_reply(cluster, connect):
    connection = connect("A")
    connection.socket.sendall(
        b"CLIENT REPLY SKIP\r\nINCR {b}1\r\nINCR {b}1\r\nCLIENT REPLY OFF\r\nINCR {b}1\r\n"
        b"CLIENT REPLY ON\r\nREPLCONF ACK 1\r\nBLPOP {b}2 0.01\r\nINCR {b}1\r\nQUIT\r\n"
    )
    assert connection.source.read() == b":2\r\n+OK\r\n*-1\r\n:4\r\n+OK\r\n"
    replied = [entry["command"] for entry in cluster.log() if entry["reply"]]
    assert replied == ["INCR", "CLIENT", "BLPOP", "INCR", "QUIT"]


def test_resp3_pushes_and_attributes_are_not_replies(cluster, connect):
    connection = connect("A")
    cluster.intercept("A", "SUBSCRIBE", "delay", "10ms")
    connection.socket.sendall(
        b"HELLO 3\r\nSUBSCRIBE a b\r\nPUBLISH a x\r\nDEBUG PROTOCOL attrib\r\nQUIT\r\n"
    )
    received = connection.source.read()
    assert received.index(b"a\r\n:1\r\n") < received.index(b"b\r\n:2\r\n")
    assert b">3\r\n$7\r\nmessage\r\n$1\r\na\r\n$1\r\nx\r\n" in received
    replies = {entry["command"]: entry["reply"] for entry in cluster.log()}
    assert replies["PUBLISH"] == "(integer) 1"
    assert replies["DEBUG"].endswith("Some real reply following the attribute")


def test_replication_stream_passes_through(cluster, pytestconfig, tmp_path):
    tool, path = pytestconfig.getoption("--tool"), tmp_path / "dump.rdb"
    command = [tool, "-u", "redis://" + cluster.nodes["A"], "--rdb", path]
    subprocess.run(command, check=True, timeout=HANG_SECONDS)
    assert path.read_bytes().startswith((b"REDIS", b"VALKEY"))


@pytest.mark.parametrize("attempt", range(8))  # latencies differ after each reset
def test_fault_in_the_middle_of_migrate(cluster, connect, attempt):
    cluster.clock("manual")
    connection = connect("A")
    connection.call("SET", "{b}1", "v")
    cluster.step("until", 2)
    cluster.at(2, "midway", "partition", "A", "B")
    port = cluster.nodes["B"].split(":")[1]
    assert connection.call("MIGRATE", "localhost", port, "{b}1", 0, 500).startswith("-IOERR")
    nodes = cluster.state()["nodes"]
    assert (nodes["A"]["keys"], nodes["B"]["keys"]) == (1, 1)


def test_shutdown_closes_the_port(cluster, connect):
    connection = connect("C1")
    connection.send("SHUTDOWN", "NOSAVE")
    assert connection.is_closed()
    wait_until(lambda: cluster.state()["nodes"]["C1"]["status"] == "down")
    with pytest.raises(ConnectionRefusedError):
        connect("C1")
    cluster.restart("C1")
    assert connect("C1").call("PING") == "+PONG"


def test_server_failure_is_reported(serve, capfd):
    cluster = serve(THREE_NODES)
    with socket.create_connection(cluster.nodes["B"].split(":"), HANG_SECONDS) as connection:
        connection.sendall(b"DEBUG PANIC\r\n")
        assert connection.recv(1) == b""
    assert cluster.close() == 1
    assert "server B failed: panic: DEBUG PANIC" in capfd.readouterr().err


@pytest.mark.long
def test_create_a_cluster_from_empty_nodes(serve, pytestconfig):
    with serve(ROOT / "scenarios/serve/empty-nodes.yaml") as cluster:
        create = [pytestconfig.getoption("--tool"), "--cluster", "create", *cluster.seeds]
        create += ["--cluster-replicas", "1", "--cluster-yes"]
        subprocess.run(create, check=True, timeout=HANG_SECONDS)
        cluster.settle()
        for node in cluster.state()["nodes"].values():
            assert node["owners"] == {"A": "0-5460", "B": "5461-10922", "C": "10923-16383"}


NAMED_NODES = """title: Named nodes
cluster:
  A: {slots: [3300], keys: {}, ip: 127.0.0.2, hostname: a.test}
  A1: {replica-of: A, ip: 127.0.0.3, hostname: a1.test}
  B: {slots: [anchor], ip: 127.0.0.4, hostname: b.test}
  N: {joined: false, ip: 127.0.0.5}
servers: {password: secret, prefer-hostnames: true, node-timeout-ms: 2000}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 3300 MIGRATING B}
    - {step: 3, migrate-keys: 3300, from: A, to: B}
"""


@pytest.mark.parametrize("on_binary", (True, False))
def test_host_names_with_a_common_port_and_a_password(slotlab, serve, tmp_path, on_binary):
    path, password = tmp_path / "named.yaml", "secret"
    path.write_text(NAMED_NODES)
    with (serve if on_binary else slotlab.serve)(path) as cluster:
        (port,) = {address.split(":")[1] for address in cluster.nodes.values()}
        assert cluster.seeds == [cluster.nodes["A"], cluster.nodes["B"]]
        a, new = Connection(cluster.nodes["A"]), Connection(cluster.nodes["N"])
        assert a.call("GET", "{b}1").startswith("-NOAUTH")
        assert a.call("AUTH", password) == new.call("AUTH", password) == "+OK"
        assert [a.call("MSET", "{b}1", 1, "{b}2", 2), a.call("WAIT", 1, 5000)] == ["+OK", 1]
        assert new.call("CLUSTER", "MEET", "127.0.0.4", port) == "+OK"
        cluster.advance("15s")  # gossip is random, and `settle` only waits for a pause in it
        assert f" 127.0.0.5:{port}@" in a.call("CLUSTER", "NODES")
        assert new.call("GET", "{b}1") == f"-MOVED 3300 a.test:{port}"
        cluster.step(2)
        assert a.call("MIGRATE", "b.test", port, "{b}1", 0, 5000, "AUTH", password) == "+OK"
        assert cluster.step()["progress"] == "done"
        assert cluster.state()["nodes"]["B"]["keys"] == 2
        a.close()
        new.close()


def test_session_replays_on_the_same_binary(slotlab, serve, pytestconfig, tmp_path):
    path = tmp_path / "session.trace"
    with serve(SIX_NODES, "--trace", path) as cluster:
        for _ in range(2):
            connection = Connection(cluster.nodes["A"])
            connection.call("SADD", "{b}1", *range(1000))
            connection.call("SPOP", "{b}1")
            connection.call("BLPOP", "{b}2", 0.05)
            cluster.step("until", 3)
            connection.call("TIME")
            cluster.reset()
            connection.close()
    slotlab.expect(0, "same replies", "show", path, "--server", pytestconfig.getoption("--server"))
    slotlab.expect(3, "needs --server PATH", "show", path)


@pytest.mark.long
def test_delay_holds_back_replication_until_it_ends(cluster, connect):
    master = connect("A")
    cluster.clock("manual")
    for command, replicas in ((["delay", "A", "A1", "300ms"], 0), (["end-delay", "A", "A1"], 1)):
        cluster.send(*command)
        assert cluster.read_reply()["ok"]
        cluster.advance("2s")
        assert master.call("SET", "{b}1", replicas) == "+OK"
        assert master.call("WAIT", 1, 200) == replicas
