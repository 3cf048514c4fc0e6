"""`diagnose` and `route` on incomplete, contradictory and hostile input: exit status 0 and repair
plans need positive evidence. Scripted servers give the replies that real ones do not."""

import contextlib
import json
import os
import random
import re
import signal
import socketserver
import ssl
import subprocess
import threading
import time

import pytest

from harness import SEED
from views import HALF, LINES, A, B, C, R, X, edit_line, format_view, format_views


def plan_commands(result):
    return [
        line for finding in json.loads(result.stdout)["findings"] for line in finding["commands"]
    ]


@pytest.mark.parametrize(
    "args, text",
    [
        (["diagnose", "-"], format_views().replace("slave", "slave,\u202e")),
        (["route", "k\x1b[2J\u202e", "--nodes", "-"], format_views()),
    ],
)
def test_control_characters_are_escaped(slotlab, args, text):
    result = slotlab.run(*args, input=text)
    assert re.search(r"\A[ -~\n]*\\x(1b|e2)[ -~\n]*\Z", result.stdout + result.stderr)


def test_damaged_views_cause_no_internal_error(slotlab):
    edits = [
        ("master -", "slave -"),
        ("master -", f"slave {B}"),
        (f"slave {A}", "master -"),
        ("master", "master,fail"),
        ("master", "noflags"),
        ("master", "handshake"),
        (" 0-5460", ""),
        ("10923-", "0-"),
        (A, X),
        ("10.0.0.2:6379", ":0"),
    ]
    rng = random.Random(SEED)
    for _ in range(60):
        lines = format_views(rng.sample([A, B, C, R], rng.randint(1, 4))).splitlines(True)
        for edit in rng.sample(edits, 3):
            lines = [line.replace(*edit) if rng.random() < 0.6 else line for line in lines]
        text = "".join(line for line in lines if rng.random() < 0.9)
        for command in (["diagnose"], ["route", "b", "--nodes"]):
            result = slotlab.run(*command, "-", input=text)
            assert result.returncode in (0, 1, 2, 3), text + result.stderr


def bulk(text):
    return f"${len(text)}\r\n{text}\r\n"


class Handler(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(OSError):
            while head := self.rfile.readline():
                args = [self.rfile.readline().decode().strip() for _ in range(2 * int(head[1:]))]
                command = " ".join(args[1:4:2])
                self.server.received.add(command)
                reply = self.server.replies.get(command, "-ERR unknown command\r\n")
                if reply is None:
                    return
                for chunk in [reply] if isinstance(reply, str) else reply:
                    self.wfile.write(chunk.encode())


@pytest.fixture
def nodes():
    """Four scripted nodes. `replies` is keyed by command and subcommand; None disconnects,
    and an iterator is sent in chunks."""
    nodes = {id: socketserver.TCPServer(("127.0.0.1", 0), Handler) for id in LINES}
    for node in nodes.values():
        node.address, node.received = f"127.0.0.1:{node.server_address[1]}", set()
        threading.Thread(target=node.serve_forever, args=[0.02], daemon=True).start()
    set_replies(nodes)
    yield nodes
    for node in nodes.values():
        node.shutdown()
        node.server_close()


def set_replies(nodes, lines=LINES, open_slots=None):
    lines = {id: nodes[id].address + line[line.index("@") :] for id, line in lines.items()}
    for id, node in nodes.items():
        info = bulk("redis_version:7.0.15\r\n")
        node.replies = {
            "AUTH secret": "+OK\r\n",
            "INFO": info,
            "INFO commandstats": bulk("# Commandstats\r\n"),
            "CLUSTER NODES": bulk(format_view(id, lines, open_slots)),
            "CLUSTER INFO": bulk("cluster_state:ok\r\ncluster_current_epoch:3\r\n"),
            "INFO keyspace": bulk("# Keyspace\r\n"),
            "CLUSTER COUNTKEYSINSLOT": ":0\r\n",
        }


def probe(slotlab, nodes, status, *command):
    result = slotlab.run(
        *(command or ["diagnose", "--json"]),
        "--from",
        nodes[A].address,
        env={**os.environ, "REDISCLI_AUTH": "secret"},
    )
    assert result.returncode == status, result.stdout + result.stderr
    assert not re.search("\x1b|u001b|secret", result.stdout + result.stderr)
    return result


def test_healthy(slotlab, nodes):
    probe(slotlab, nodes, 0)
    probe(slotlab, nodes, 0, "route", "c")


@pytest.mark.parametrize(
    "command",
    (
        "AUTH secret",
        "CLUSTER NODES",
        "CLUSTER INFO",
        "INFO",
        "INFO keyspace",
        "CLUSTER COUNTKEYSINSLOT",
    ),
)
@pytest.mark.parametrize("reply", ("-NOPERM \x1b[2J\r\n", None, "$0\r\n\r\n", ":-1\r\n"))
def test_every_failed_query_is_inconclusive(slotlab, nodes, command, reply):
    set_replies(nodes)
    if "COUNT" in command:
        nodes[B].replies["INFO keyspace"] = bulk("# Keyspace\r\ndb0:keys=1")
    nodes[B].replies[command] = reply
    (reason,) = json.loads(probe(slotlab, nodes, 3).stdout)["unknown"]
    assert nodes[B].address in reason


def test_malformed_call_count_is_inconclusive(slotlab, nodes):
    nodes[B].replies["INFO commandstats"] = bulk("cmdstat_flushall:calls=x,usec=1\r\n")
    assert "INFO commandstats" in probe(slotlab, nodes, 3).stdout


def test_failed_migration_query_is_inconclusive(slotlab, nodes):
    nodes[B].replies["INFO"] = bulk("valkey_version:9.1.0\r\n")
    assert "GETSLOTMIGRATIONS" in probe(slotlab, nodes, 3).stdout


@pytest.mark.parametrize(
    "reply",
    (
        "*1\r\n" * 200_000,
        "$9223372036854775807\r\n",
        "+" + "x" * 200_000,
        # With sanitizers, reading this takes about as long as the reply timeout.
        pytest.param("*999999999\r\n" + ":0\r\n" * 600_000, marks=pytest.mark.no_sanitize),
    ),
)
def test_replies_are_bounded(slotlab, nodes, reply):
    nodes[B].replies["CLUSTER NODES"] = reply
    assert re.search("too large|too deeply", probe(slotlab, nodes, 3).stdout)


@pytest.mark.parametrize("chunk", ("", "x"), ids=("silent", "trickling"))
def test_reply_times_out(slotlab, nodes, chunk):
    def reply_slowly():
        for _ in range(70):
            time.sleep(0.1)
            yield chunk
        yield "\r\n"

    nodes[B].replies["CLUSTER NODES"] = reply_slowly()
    assert "timed out waiting for a reply" in probe(slotlab, nodes, 3).stdout


@pytest.mark.parametrize("open_slots, status", [(None, 3), (HALF, 1)])
def test_interrupt_prevents_success_and_plans(slotlab, nodes, open_slots, status):
    def interrupt_and_reply():
        started.wait()
        process.send_signal(signal.SIGINT)
        yield bulk("# Keyspace\r\n")

    started = threading.Event()
    set_replies(nodes, open_slots=open_slots)
    nodes[C].replies["INFO keyspace"] = interrupt_and_reply()
    command = [slotlab.path, "diagnose", "--json", "--from", nodes[A].address]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
        started.set()
        report = json.load(process.stdout)
    assert process.returncode == status
    assert "the diagnosis was interrupted" in report["unknown"]
    for finding in report["findings"]:
        assert not finding["steps"]
        assert not any(action["trace"] for action in finding["unsafe_actions"])


@pytest.mark.parametrize("host, expected", [("localhost", "localhost"), ("127.0.0.1", None)])
def test_only_host_names_are_sent_as_sni(slotlab, host, expected):
    names = []
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)  # no certificate, so the handshake fails
    context.sni_callback = lambda _socket, name, _context: names.append(name)
    with socketserver.TCPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.handle_request, daemon=True).start()
        address = f"{host}:{server.server_address[1]}"
        slotlab.expect_error("handshake failed", "diagnose", "--tls", "--from", address)
    assert names == [expected]


def test_key_counts_must_add_up(slotlab, nodes):
    nodes[B].replies["INFO keyspace"] = bulk("# Keyspace\r\ndb0:keys=2,expires=0\r\n")
    assert "2 orphaned keys" in probe(slotlab, nodes, 1).stdout


def test_cluster_state_fail(slotlab, nodes):
    nodes[B].replies["CLUSTER INFO"] = bulk("cluster_state:fail\ncluster_current_epoch:3")
    probe(slotlab, nodes, 1)
    assert "CLUSTERDOWN" in probe(slotlab, nodes, 1, "route", "c").stdout


def test_route_to_an_unreachable_owner(slotlab, nodes):
    nodes[B].replies["CLUSTER NODES"] = None
    probe(slotlab, nodes, 3, "route", "c")


def set_info(node, **fields):
    fields = {"redis_version": "7.0.15", **fields}
    node.replies["INFO"] = bulk("".join(f"{name}:{value}\r\n" for name, value in fields.items()))


def expect_refusal(slotlab, nodes, condition):
    """`diagnose` has no plan, and `repair` sends only queries."""
    assert not plan_commands(probe(slotlab, nodes, 1))
    command = ["repair", "--yes", "--json", "--max-wait", "1ms"]
    report = json.loads(probe(slotlab, nodes, 1, *command).stdout)
    assert (report["outcome"], report["commands"]) == ("refused", 0)
    assert condition in [each["condition"] for each in report["diagnosis"]["unmet"]]
    received = " ".join(command for node in nodes.values() for command in node.received)
    assert not re.search("SETSLOT |MIGRATE|BUMPEPOCH|SAVECONFIG", received + " ")


EVICTS = {"maxmemory": 9000, "maxmemory_policy": "allkeys-lru"}
FULL = {"used_memory": 1500, "maxmemory": 1000, "maxmemory_policy": "noeviction"}


@pytest.mark.parametrize(
    "id, fields, condition",
    [
        (B, {"redis_version": "7.2.4"}, "one-version"),
        (R, {"redis_version": "6.2.6"}, "one-version"),
        (B, EVICTS, "no-eviction"),
        (R, EVICTS, "no-eviction"),
        (B, FULL, "accepts-writes"),
        (B, {"min_slaves_good_slaves": 0}, "accepts-writes"),
        (B, {"role": "slave"}, "converged"),
        (R, {"role": "master"}, "in-sync"),
        (R, {"master_link_status": "down"}, "in-sync"),
        (R, {"master_replid": "other"}, "in-sync"),
        (R, {"unexpected_error_replies": 1}, "in-sync"),
        (R, {"loading": 1}, "replies"),
        (C, {"dragonfly_version": "df-v1.20.0"}, "replies"),
    ],
)
def test_facts_that_the_model_lacks_are_refused(slotlab, nodes, id, fields, condition):
    set_replies(nodes, edit_line(R, f"slave {A}", f"slave {B}"), HALF)
    set_info(nodes[B], master_replid="own")
    set_info(nodes[id], **fields)
    expect_refusal(slotlab, nodes, condition)


@pytest.mark.parametrize(
    "lines, open_slots, condition",
    [
        (edit_line(R, "slave", "slave,fail"), HALF, "not-flagged"),
        (edit_line(C, "master", "master,fail"), HALF, "not-flagged"),
        (edit_line(R, f"slave {A}", "master,fail -"), HALF, "not-flagged"),
        (edit_line(C, " 3 ", " 2 "), HALF, "converged"),
        (edit_line(C, "10923", "10924"), None, "former-owner-known"),
    ],
)
def test_views_that_the_model_lacks_are_refused(slotlab, nodes, lines, open_slots, condition):
    set_replies(nodes, lines, open_slots)
    expect_refusal(slotlab, nodes, condition)


def test_no_epoch_bump_while_masters_compete_for_another_slot(slotlab, nodes):
    def move(node, *edits):
        for old, new in edits:
            text = node.replies["CLUSTER NODES"].split("\r\n")[1]
            node.replies["CLUSTER NODES"] = bulk(text.replace(old, new))

    move(nodes[A], (" 0-5460", " 0-5461"), (" 5461-10922", " 5462-10922"))
    move(nodes[C], (" 0-5460", " 1-5460"), (" 5461-10922", " 0 5461-10922"))
    expect_refusal(slotlab, nodes, "converged")


def test_only_an_uninvolved_replica_may_be_unreachable(slotlab, nodes):
    for master in A, C:
        set_replies(nodes, edit_line(R, f"slave {A}", f"slave {master}"), HALF)
        nodes[R].replies["AUTH secret"] = "-ERR unknown command 'AUTH', with args 'secret'\r\n"
        set_info(nodes[A], **EVICTS)  # the source receives no keys
        assert bool(plan_commands(probe(slotlab, nodes, 1))) == (master == C)


@pytest.mark.parametrize("failed, status", [(0, 1), (1, 0)])
def test_only_failed_setslots_explain_rejected_commands(slotlab, nodes, failed, status):
    calls = {"cmdstat_cluster|setslot": f"calls=3,usec=9,rejected_calls=0,failed_calls={failed}"}
    set_info(nodes[R], unexpected_error_replies=1, **calls)
    probe(slotlab, nodes, status)


def test_no_password_to_a_failed_node(slotlab, nodes):
    set_replies(nodes, edit_line(R, "slave", "slave,fail"))
    assert "flagged fail" in probe(slotlab, nodes, 1).stdout
    assert "NOT REPAIRED" in probe(slotlab, nodes, 1, "repair").stdout
    assert nodes[R].received == set()
    probe(slotlab, nodes, 1, "diagnose", "--from", nodes[R].address)
    assert "AUTH secret" in nodes[R].received


def test_nodes_are_queried_in_parallel(slotlab, nodes):
    def reply_together(reply):
        barrier.wait(30)
        yield reply

    barrier = threading.Barrier(3)
    for id in B, C, R:
        nodes[id].replies["INFO"] = reply_together(nodes[id].replies["INFO"])
    probe(slotlab, nodes, 0)


def test_address_mapping(slotlab, nodes):
    for node in nodes.values():
        node.local, node.address = node.address, node.address.replace("0.0.1", "0.0.2")
    set_replies(nodes)
    maps = [f"--map={node.address}={node.local}" for node in nodes.values()]
    probe(slotlab, nodes, 0, "diagnose", *maps)
    assert "--map" in probe(slotlab, nodes, 3, "diagnose", maps[0]).stdout
    assert "--map: expected" in probe(slotlab, nodes, 2, "diagnose", "--map=a:1").stderr
    probe(slotlab, nodes, 2, "diagnose", "--from=redis://user:secret@127.0.0.1:1")


def test_unreachable_seed_does_not_end_the_run(slotlab, nodes):
    assert "4 views" in probe(slotlab, nodes, 3, "diagnose", "--from=[::1]:1").stdout


def test_certificate_must_match_the_name(slotlab, nodes, tmp_path):
    pem = tmp_path / "server.pem"
    command = "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=test"
    command += " -addext subjectAltName=DNS:node.test -keyout -"
    pem.write_bytes(subprocess.run(command.split(), check=True, capture_output=True).stdout)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pem)
    for node in nodes.values():
        node.socket = context.wrap_socket(node.socket, server_side=True)
    tls = ["diagnose", "--tls", "--cacert", pem]
    assert "not valid for 127.0.0.1" in probe(slotlab, nodes, 2, *tls).stderr
    assert "not valid for other.test" in probe(slotlab, nodes, 2, *tls, "--sni=other.test").stderr
    assert nodes[A].received == set()
    probe(slotlab, nodes, 0, *tls, "--sni=node.test")
    probe(slotlab, nodes, 0, *tls, "--no-verify-name")
    set_replies(nodes, {id: line.replace(" ", ",node.test ", 1) for id, line in LINES.items()})
    tls.append(f"--map=node.test:1={nodes[A].address}")
    nodes[A].address = "node.test:1"
    probe(slotlab, nodes, 0, *tls)


@pytest.mark.parametrize("reply", ("$1\r\nabc\r\n", "$-2\r\n", "*-9\r\n"))
def test_malformed_replies_are_rejected(slotlab, nodes, reply):
    nodes[B].replies["CLUSTER NODES"] = reply
    assert "malformed reply" in probe(slotlab, nodes, 3).stdout


def test_foreign_node_is_not_merged(slotlab, nodes):
    nodes[R].replies["CLUSTER NODES"] = bulk(format_view(X, {X: LINES[A]}))
    assert "another node" in probe(slotlab, nodes, 3).stdout


def test_hostile_address_from_a_node(slotlab, nodes):
    nodes[B].replies["CLUSTER NODES"] = bulk(format_view(B, edit_line(B, "10.0.0.2", "`id`")))
    assert "expected an IP address" in probe(slotlab, nodes, 3).stdout


def test_ipv6_address_is_kept(slotlab, nodes):
    own = {A: "::1:7001@17001 master - 0 0 1 connected 0-16383"}
    nodes[A].replies["CLUSTER NODES"] = bulk(format_view(A, own))
    assert probe(slotlab, nodes, 0, "route", "b").stdout.split()[-1] == "::1:7001"
