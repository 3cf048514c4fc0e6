"""Tests `slotlab serve` over loopback sockets: the wire protocol and the control commands.

The expected bytes were recorded from Redis 7.0.15. Needs redis-cli on PATH.
"""

import contextlib
import json
import os
import pty
import re
import socket
import subprocess
import time

import pytest

from harness import HANG_SECONDS, SIX_NODES, THREE_NODES, Connection, read_rss, wait_until

pytestmark = pytest.mark.check_options("--no-frequency")

SLOT = 3300  # the slot of {b}, owned by A


@pytest.fixture
def cluster(slotlab, request, monkeypatch):
    # ASan retains freed memory, which would count against the memory limits below.
    options = os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=1"
    if "max_memory" in request.fixturenames:
        monkeypatch.setenv("ASAN_OPTIONS", options)
    cluster = slotlab.serve(SIX_NODES, *getattr(request, "param", ()))
    yield cluster
    assert cluster.close() == 0


@pytest.fixture
def connect(request, cluster):
    """Opens connections by node name and closes them after the test."""

    def open_connection(node, timeout=HANG_SECONDS):
        connection = Connection(cluster.nodes[node], timeout)
        request.addfinalizer(connection.close)
        return connection

    return open_connection


def format_moved(cluster, node):
    return f"-MOVED {SLOT} {cluster.nodes[node]}"


def format_ask(cluster, node):
    return f"-ASK {SLOT} {cluster.nodes[node]}"


RECORDED = [
    (
        b"SUBSCRIBE a b\r\nPING\r\nPING x\r\nGET {b}a\r\n"
        b"UNSUBSCRIBE b a\r\nUNSUBSCRIBE\r\nQUIT\r\n",
        b"*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n*3\r\n$9\r\nsubscribe\r\n$1\r\nb\r\n:2\r\n"
        b"*2\r\n$4\r\npong\r\n$0\r\n\r\n*2\r\n$4\r\npong\r\n$1\r\nx\r\n"
        b"-ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / "
        b"RESET are allowed in this context\r\n"
        b"*3\r\n$11\r\nunsubscribe\r\n$1\r\nb\r\n:1\r\n*3\r\n$11\r\n"
        b"unsubscribe\r\n$1\r\na\r\n:0\r\n"
        b"*3\r\n$11\r\nunsubscribe\r\n$-1\r\n:0\r\n+OK\r\n",
    ),
    (
        b"HELLO 3\r\nPSUBSCRIBE a*\r\nSUBSCRIBE a\r\nPUBLISH a hi\r\nQUIT\r\n",
        b"%7\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$6\r\n"
        b"7.0.15\r\n$5\r\nproto\r\n:3\r\n"
        b"$2\r\nid\r\n:ID\r\n$4\r\nmode\r\n$7\r\ncluster\r\n$4\r\nrole\r\n$6\r\nmaster\r\n"
        b"$7\r\nmodules\r\n*0\r\n>3\r\n$10\r\npsubscribe\r\n$2\r\na*\r\n:1\r\n"
        b">3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:2\r\n>3\r\n$7\r\nmessage\r\n$1\r\na\r\n$2\r\nhi\r\n"
        b">4\r\n$8\r\npmessage\r\n$2\r\na*\r\n$1\r\na\r\n$2\r\nhi\r\n:2\r\n+OK\r\n",
    ),
    (b"*x\r\n", b"-ERR Protocol error: invalid multibulk length\r\n"),
    (b"*1\r\n$600000000\r\n", b"-ERR Protocol error: invalid bulk length\r\n"),
    (b"a" * 70000, b"-ERR Protocol error: too big inline request\r\n"),
    (
        b"WATCH {b}a\r\nSET {b}a 1\r\nMULTI\r\nEXEC\r\nQUIT now\r\n",
        b"+OK\r\n+OK\r\n+OK\r\n*-1\r\n+OK\r\n",
    ),
    (
        b"HELLO 3\r\nROLE\r\nCONFIG GET save\r\n"
        b'COMMAND GETKEYS MGET a b\r\nCLIENT SETNAME "a b"\r\n'
        b"SCAN 0 COUNT\r\nHELLO 4\r\nHELLO 2 foo\r\nNOSUCH a b\r\nRESET\r\nCLIENT FOO\r\nQUIT\r\n",
        b"%7\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$6\r\n"
        b"7.0.15\r\n$5\r\nproto\r\n:3\r\n"
        b"$2\r\nid\r\n:ID\r\n$4\r\nmode\r\n$7\r\ncluster\r\n$4\r\nrole\r\n$6\r\nmaster\r\n"
        b"$7\r\nmodules\r\n*0\r\n*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n%1\r\n$4\r\nsave\r\n$0\r\n\r\n"
        b"*2\r\n$1\r\na\r\n$1\r\nb\r\n"
        b"-ERR Client names cannot contain spaces, newlines or special characters.\r\n"
        b"-ERR syntax error\r\n-NOPROTO unsupported protocol version\r\n"
        b"-ERR Syntax error in HELLO option 'foo'\r\n"
        b"-ERR unknown command 'NOSUCH', with args beginning with: 'a' 'b' \r\n+RESET\r\n"
        b"-ERR unknown subcommand 'FOO'. Try CLIENT HELP.\r\n+OK\r\n",
    ),
]


@pytest.mark.parametrize("cluster", [("--dialect", "redis-7.0")], indirect=True, ids=["7.0"])
@pytest.mark.parametrize("sent, expected", RECORDED)
def test_replies_match_a_real_server(connect, sent, expected):
    connection = connect("A")
    connection.socket.sendall(sent)
    reply = re.sub(rb"(\r\n\$2\r\nid\r\n):\d+", rb"\1:ID", connection.source.read())
    # Unlike the recorded server, A has a replica.
    reply = re.sub(rb":\d+\r\n\*1\r\n\*3\r\n(\$\d+\r\n[\d.]+\r\n){3}", b":0\r\n*0\r\n", reply)
    assert reply == expected


def test_fragmented_and_pipelined_requests(connect):
    connection = connect("A")
    connection.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    for byte in b"*2\r\n$3\r\nGET\r\n$4\r\n{b}1\r\n":
        connection.socket.sendall(bytes([byte]))
    assert connection.read() is None
    count = 20000
    connection.socket.sendall(
        b"".join(b"SET {b}%d %d\r\nGET {b}%d\r\n" % (i, i, i) for i in range(count))
    )
    for i in range(count):
        assert (connection.read(), connection.read()) == ("+OK", str(i))


def test_cluster_slots_covers_all_slots_and_nodes(cluster, connect):
    cluster.advance("12s")  # Redis 7.0 lists an idle replica only after its master's first PING
    slots = connect("C1").call("CLUSTER", "SLOTS")
    assert [slots[0][0], slots[-1][1]] == [0, 16383]
    for before, after in zip(slots, slots[1:]):
        assert before[1] + 1 == after[0]
    addresses = {f"{node[0]}:{node[1]}" for item in slots for node in item[2:]}
    assert addresses == set(cluster.nodes.values())
    assert [f"{item[2][0]}:{item[2][1]}" for item in slots] == cluster.seeds


def test_messages_reach_subscribers_at_other_nodes(connect):
    subscriber, publisher = connect("A"), connect("B")
    subscriber.call("SUBSCRIBE", "events")
    assert publisher.call("PUBLISH", "events", "hello") == 0
    assert subscriber.read() == ["message", "events", "hello"]


def test_scan_returns_every_key(connect):
    connection, keys = connect("A"), {f"{{b}}{i}" for i in range(50)} | {"{a1}1", "{a8}2"}
    for key in keys:
        reply = connection.call("SET", key, "v")
        if reply != "+OK":
            assert reply.startswith("-MOVED")
    found, cursor = set(), "0"
    while True:
        cursor, batch = connection.call("SCAN", cursor, "MATCH", "{b}*", "COUNT", 7)
        found |= set(batch)
        if cursor == "0":
            break
    assert found == {f"{{b}}{i}" for i in range(50)}


def test_reset_restores_the_initial_state(cluster, connect):
    assert connect("A").call("SET", "{b}1", "v") == "+OK"
    cluster.step("until", 2)
    cluster.crash("B")
    cluster.reset()
    assert connect("A").call("GET", "{b}1") is None
    assert connect("B").call("PING") == "+PONG"


def test_redirections_during_a_paused_migration(cluster, connect):
    a, b = connect("A"), connect("B")
    a.call("MSET", "{b}1", "old", "{b}2", "old")
    cluster.clock("manual")
    assert cluster.step("until", 2)["next"] == "3"
    assert a.call("GET", "{b}1") == "old"
    assert a.call("GET", "{b}none") == format_ask(cluster, "B")
    assert a.call("MGET", "{b}1", "{b}none")[:9] == "-TRYAGAIN"
    host, port = cluster.nodes["B"].split(":")
    assert a.call("MIGRATE", host, port, "{b}1", 0, 5000) == "+OK"
    assert a.call("GET", "{b}1") == format_ask(cluster, "B")
    assert b.call("GET", "{b}1") == format_moved(cluster, "A")
    assert [b.call("ASKING"), b.call("GET", "{b}1")] == ["+OK", "old"]
    assert b.call("GET", "{b}1") == format_moved(cluster, "A"), "ASKING is for one command"
    assert [b.call("ASKING"), b.call("PING"), b.call("GET", "{b}1")] == [
        "+OK",
        "+PONG",
        format_moved(cluster, "A"),
    ]
    state = cluster.state()["nodes"]
    assert (state["A"]["migrating"], state["B"]["importing"]) == ({"3300": "B"}, {"3300": "A"})
    assert (state["A"]["keys"], state["B"]["keys"]) == (1, 1)
    assert cluster.step("until", 6)["progress"] == "done"
    assert a.call("GET", "{b}2") == format_moved(cluster, "B")
    assert b.call("MGET", "{b}1", "{b}2") == ["old", "old"]


def test_crash_modes(cluster, connect):
    connection = connect("B")
    cluster.crash("B")
    assert connection.is_closed()
    with pytest.raises(ConnectionRefusedError):
        connect("B")
    with pytest.raises(OSError):  # the port stays reserved
        socket.create_server(("127.0.0.1", int(cluster.nodes["B"].split(":")[1])))
    cluster.restart("B")
    assert connect("B").call("PING") == "+PONG"
    cluster.crash("B", "close")
    with pytest.raises(ConnectionError):  # the reset may arrive during connect()
        connect("B").call("PING")
    cluster.restart("B")
    connection = connect("B", 0.2)
    cluster.crash("B", "hang")
    for item in (connection, connect("B", 0.2)):
        with pytest.raises(TimeoutError):
            item.call("PING")
    cluster.restart("B")
    assert connect("B").call("PING") == "+PONG"


def test_failover_takes_no_real_time(cluster, connect):
    connect("A").call("SET", "{b}1", "v")
    cluster.advance("1s")
    start = time.monotonic()
    cluster.crash("A")
    cluster.advance(f"{HANG_SECONDS}s")
    assert time.monotonic() - start < HANG_SECONDS
    assert connect("A1").call("GET", "{b}1") == "v"
    assert connect("C").call("GET", "{b}1") == format_moved(cluster, "A1")


@pytest.mark.parametrize("cluster", [("--manual-clock",)], indirect=True, ids=["manual"])
def test_old_master_can_take_over_soon_after_a_manual_failover(cluster, connect):
    connect("A").call("SET", "{b}1", "v")
    connect("A1").call("CLUSTER", "FAILOVER")
    while connect("A1").call("ROLE")[0] != "master":
        cluster.advance("10ms")
    cluster.advance("60ms")
    cluster.crash("A1")
    cluster.settle()
    assert connect("A").call("GET", "{b}1") == "v"


def test_paused_node_replies_after_resume(cluster, connect):
    connection = connect("A", 0.2)
    cluster.pause("A")
    with pytest.raises(TimeoutError):
        connection.call("PING")
    cluster.resume("A")
    assert Connection.read(reopen(connection)) == "+PONG"


def reopen(connection):
    """Replaces the socket's file object, which is unusable after a timeout."""
    connection.source = connection.socket.makefile("rb")
    connection.socket.settimeout(HANG_SECONDS)
    return connection


def test_injected_replies(cluster, connect):
    connection = connect("A")
    cluster.intercept("A", "GET", "reply", "-MOVED 7 127.0.0.1:1", "times", 2)
    assert [connection.call("GET", "{b}1") for _ in range(3)] == ["-MOVED 7 127.0.0.1:1"] * 2 + [
        None
    ]
    assert [item["injected"] for item in cluster.log("A")] == [True, True, False]
    cluster.intercept("A", "*", "delay", "150ms")
    start = time.monotonic()
    assert connection.call("PING") == "+PONG"
    assert time.monotonic() - start > 0.14
    cluster.intercept("A", "SET", "drop-reply")
    with pytest.raises(ConnectionError):
        connection.call("SET", "{b}1", "v")
    connection = connect("A")
    assert connection.call("GET", "{b}1") == "v", "it was executed"
    cluster.intercept("A", "GET", "truncate-reply", 5)
    connection.send("GET", "{b}1")
    assert connection.source.read() == b"$1\r\nv"


def test_racing_commands_can_be_ordered(cluster, connect):
    first, second = connect("A"), connect("A")
    cluster.send("block", "A", "SET")
    first.send("SET", "{b}1", "first")
    assert cluster.read_reply()["ok"]
    assert second.call("SET", "{b}1", "second") == "+OK"
    cluster.unblock()
    assert first.read() == "+OK"
    assert second.call("GET", "{b}1") == "first"


def test_control_port_uses_json(cluster):
    with socket.create_connection(cluster.info["control"].split(":")) as control:
        lines = control.makefile("r")
        control.sendall(b'["crash", "B"]\nstate\ncrash B\nfly\ncrash Z\n[1\nintercept A GET "x\n')
        assert json.loads(lines.readline()) == {"ok": True}
        assert json.loads(lines.readline())["nodes"]["B"]["status"] == "down"
        for error in (
            "B is down",
            "unknown control command 'fly'; 'help' in slotlab serve lists them",
            "unknown node 'Z'; expected 'A', 'B', 'C', 'A1', 'B1' or 'C1'",
            "expected a JSON array of strings or integers",
            "unbalanced quotes",
        ):
            assert json.loads(lines.readline()) == {"error": error}


def read_control_error(cluster, command):
    """Uses the control port, where an error does not affect the exit status."""
    with contextlib.closing(Connection(cluster.info["control"])) as control:
        control.socket.sendall(command.encode() + b"\n")
        return json.loads(control.source.readline())["error"]


def test_invalid_command_has_no_effect(cluster):
    assert "unexpected argument 'B'" in read_control_error(cluster, "pause A B")
    assert cluster.state()["nodes"]["A"]["status"] == "up"


def test_shutdown_respects_the_fault_limit(cluster, connect):
    for _ in range(254):
        cluster.crash("C1")
        cluster.restart("C1")
    assert "limit of 254 faults" in connect("A").call("SHUTDOWN")


def test_partition_heals(cluster):
    cluster.partition("A", "B")
    assert "already partitioned" in read_control_error(cluster, "partition B A")
    cluster.heal("A", "B")


@pytest.fixture
def max_memory(cluster):
    """The memory limit in KiB. It is relative because ASan starts with over 100 MB."""
    return read_rss(cluster.process) + 45_000


def test_client_that_never_reads_does_not_block_others(cluster, connect, max_memory):
    greedy, other = connect("A"), connect("A")
    other.call("SET", "{b}big", "x" * 100_000)
    greedy.socket.settimeout(0.3)
    with contextlib.suppress(TimeoutError):
        while True:
            greedy.socket.sendall(b"GET {b}big\r\n" * 5000)
    assert other.call("PING") == "+PONG"
    assert read_rss(cluster.process) < max_memory


def test_declared_length_is_not_preallocated(cluster, connect, max_memory):
    for announced in (b"*1\r\n$1000000000\r\n", b"*1000000000\r\n", b"*2\r\n$16000000\r\n" * 2):
        connection = connect("A")
        connection.socket.sendall(announced)
    assert connect("A").call("PING") == "+PONG"  # waits for the server to read them
    assert read_rss(cluster.process) < max_memory


def test_disconnect_during_a_command(cluster, connect):
    for _ in range(200):
        connection = Connection(cluster.nodes["A"])
        connection.socket.sendall(b"*3\r\n$3\r\nSET\r\n$4\r\n{b}1")
        connection.close()
    assert connect("A").call("PING") == "+PONG"


def record_session(slotlab, tmp_path, name):
    """Records a single-connection session under a manual clock and returns the trace path."""
    path = tmp_path / name
    with slotlab.serve(SIX_NODES, "--trace", path, "--port", 17401, "--manual-clock") as cluster:
        connection = Connection(cluster.nodes["A"])
        connection.call("SET", "{b}1", 'a "b" \x01')
        cluster.step("until", 3)
        connection.call("GET", "{b}1")
        cluster.crash("A")
        cluster.settle()
        connection.close()
    return path


def test_session_is_a_trace_that_replays(slotlab, tmp_path):
    path = record_session(slotlab, tmp_path, "one.trace")
    text = path.read_text()
    assert "command 1 -> A: GET {b}1\n" in text
    result = slotlab.run("show", path)
    assert (result.returncode, result.stderr) == (0, "")
    assert "the same replies" in result.stdout
    assert "command 1 -> A: GET {b}1\n" in result.stdout
    changed = tmp_path / "changed.trace"
    slotlab.output("show", path, "--trace", changed)
    assert changed.read_text() == text
    changed.write_text(re.sub(r"fingerprint: .*\n", "", text).replace("-ASK 3300", "-ASK 7"))
    report = slotlab.output("show", changed, status=3)
    assert re.search(r"-ASK 7 .*\n\^\^\^\^.*\n.*-ASK 3300", report)


def test_replay_uses_the_recorded_clock_mode(slotlab, tmp_path):
    path = tmp_path / "manual.trace"
    with slotlab.serve(THREE_NODES, "--trace", path, "--manual-clock") as cluster:
        connection = Connection(cluster.nodes["A"])
        connection.call("SET", "{b}1", "v", "PX", 10)
        time.sleep(0.2)
        assert connection.call("GET", "{b}1") == "v"
        connection.close()
    slotlab.expect(0, "same replies", "show", path)


def test_rejects_busy_port(slotlab):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        result = slotlab.run("serve", SIX_NODES, "--control-port", port)
        assert result.returncode == 2
        assert f"port {port}: Address already in use" in result.stderr


def run_tool(*args):
    result = subprocess.run(
        ["redis-cli", "--cluster", *map(str, args)],
        text=True,
        timeout=HANG_SECONDS,
        capture_output=True,
        check=False,
    )
    return result.returncode, result.stdout + result.stderr


def test_reshard_and_fix(cluster, connect):
    seed = cluster.seeds[0]
    connect("A").call("SET", "{b}1", "v")
    status, text = run_tool("check", seed)
    assert status == 0, text
    assert "[OK] All 16384 slots covered." in text
    state = cluster.state()["nodes"]
    status, text = run_tool(
        "reshard",
        seed,
        "--cluster-from",
        state["A"]["id"],
        "--cluster-to",
        state["C"]["id"],
        "--cluster-slots",
        10,
        "--cluster-yes",
    )
    assert status == 0, text
    cluster.settle()
    cluster.step("until", 2)
    cluster.settle()
    assert run_tool("check", seed)[0] != 0, "a slot is open"
    status, text = run_tool("fix", seed)
    assert status == 0, text
    cluster.settle()
    assert run_tool("check", seed)[0] == 0


@pytest.mark.parametrize("line", ("at 3 crash A\n", "intercept A GET drop-reply\n", "at 3 crash A"))
def test_faults_that_never_fire(slotlab, line):
    slotlab.expect(3, "never fired", "serve", THREE_NODES, input=line)


def record_writes(slotlab, tmp_path, size, count, status):
    trace = tmp_path / "session.trace"
    with slotlab.serve(THREE_NODES, "--manual-clock", "--trace", trace) as cluster:
        connection = Connection(cluster.nodes["A"])
        for _ in range(count):
            assert connection.call("SET", "{b}1", "x" * size) == "+OK"
        connection.close()
        cluster.process.stdin.close()
        assert cluster.process.wait(HANG_SECONDS) == status
    return trace


def test_large_value_replays(slotlab, tmp_path):
    slotlab.expect(
        0, "same replies", "show", record_writes(slotlab, tmp_path, 200_000, 1, status=0)
    )


def test_truncated_trace(slotlab, tmp_path):
    record_writes(slotlab, tmp_path, 13 << 20, 4, status=3)


def test_model_nodes_refuse_a_delay(slotlab):
    slotlab.expect(2, "needs server binaries", "serve", THREE_NODES, input="delay A B 5ms\n")


def test_command_that_triggers_a_pause_is_executed_later(cluster, connect):
    cluster.send("at", 1, "pause", "A")
    assert cluster.read_reply()["ok"]
    connection = connect("A")
    connection.send("PING")
    wait_until(cluster.log)
    cluster.resume("A")
    assert connection.read() == "+PONG"


def test_subscriber_that_never_reads_is_disconnected(cluster, connect):
    subscriber, publisher = connect("A"), connect("A")
    subscriber.call("SUBSCRIBE", "events")
    assert any(publisher.call("PUBLISH", "events", "x" * (1 << 19)) == 0 for _ in range(150))


@pytest.mark.parametrize(
    "lines, keys",
    [
        (b'[]\n\n \r\n[""]\n[[]]\n{}\n"\n\xff\nstate', ["error"] * 8 + ["ok"]),
        (b"block A GET\nreset\n", ["error", "ok"]),
        (b"x" * (2**20 + 1), ["error"]),
    ],
)
def test_every_line_on_the_control_port_gets_a_reply(cluster, lines, keys):
    with contextlib.closing(Connection(cluster.info["control"], timeout=600)) as control:
        control.socket.sendall(lines)
        control.socket.shutdown(socket.SHUT_WR)
        assert [next(iter(json.loads(line))) for line in control.source] == keys


def test_help_is_text_on_a_terminal(slotlab):
    ours, theirs = pty.openpty()
    command = [slotlab.path, "serve", "serve/three-nodes"]
    with subprocess.Popen(command, stdin=theirs, stdout=theirs), open(ours) as screen:
        os.close(theirs)
        os.write(ours, b"help\n")
        assert next(line for line in screen if "advance" in line).startswith("advance TIME")


def test_state_on_a_terminal_is_the_table_of_step(slotlab):
    ours, theirs = pty.openpty()
    command = [slotlab.path, "serve", "serve/three-nodes", "--manual-clock"]
    with subprocess.Popen(command, stdin=theirs, stdout=theirs), open(ours) as screen:
        os.close(theirs)
        os.write(ours, b"step until 2\nstate\n")
        header = next(line for line in screen if "role" in line)
        assert "owner of" in header
        table = header + "".join(next(screen) for _ in "ABC")
    assert "migrating to B" in table
    assert table in slotlab.output("step", "serve/three-nodes", "--do", "step until 2; state")
