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


def check(slotlab, text, status, expected, *options):
    """Checks both output formats, and that there is no plan."""
    result = slotlab.run("diagnose", "-", *options, input=text)
    assert result.returncode == status, result.stdout + result.stderr
    assert expected in " ".join((result.stdout + result.stderr).split())
    assert result.stdout.startswith("OK") == (status == 0)
    result = slotlab.run("diagnose", "-", "--json", *options, input=text)
    assert result.returncode == status
    if status != 2:
        assert plan_commands(result) == []


def test_healthy_views(slotlab):
    check(slotlab, format_views(), 0, "Keys were not checked")
    check(
        slotlab,
        "== node 1 ==\n"
        + format_views().replace("connected 0", "connected\n0")
        + "10.0.0.1:6379> cluster info\r\ncluster_state:ok\r\nme@host:~$ \n",
        0,
        "OK",
    )
    assert slotlab.run("route", "b", "--nodes", "-", input=format_views()).returncode == 0


def test_no_success_without_complete_evidence(slotlab):
    def one_view(*change):
        return format_views((A, B, C)) + format_views([R], edit_line(*change))

    for text, status, expected in [
        (format_views((A, B)), 3, "missing from 10.0.0.3"),
        (one_view(A, "master", "master,fail?"), 1, "flagged as failing"),
        (one_view(A, "connected", "disconnected"), 3, "not a connected master"),
        (one_view(A, "0-5460", "1-5460"), 3, "slot maps"),
        (format_views().replace("10.0.0.2", "10.0.0.1"), 3, "two masters have the address"),
        (format_views() + "cluster_state:fail\n", 1, "is down"),
        (format_views() + '{"cluster_state": "fail"}\n', 1, "is down"),
        (format_views() + "(error) CLUSTERDOWN The cluster is down\n", 1, "is down"),
        (format_views() + "cluster_slots_pfail:12\n", 1, "-:16"),
        (format_views() + "Could not connect to Redis at 10.0.0.1:6379\n", 3, "-:16"),
        (format_views() + "10.0.0.2:6379> cluster countkeysinslot 7\nNOPERM\n", 3, "-:16"),
        (format_views() + f"> {A} {LINES[A]}\n".replace("master", "master,fail"), 1, "-:16"),
        (format_views() + "vars currentEpoch 3 lastVoteEpoch 0\n", 3, "nodes.conf"),
    ]:
        check(slotlab, text, status, expected)
        assert slotlab.run("route", "b", "--nodes", "-", input=text).returncode in (1, 3)


def test_command_needs_a_reply(slotlab):
    for command in ("cluster info", "cluster nodes", "info", "cluster countkeysinslot $s"):
        line = f"$ redis-cli {command}\n"
        check(
            slotlab, format_views() + line + "me@host:~$\n", 3, "-:16: this command has no complete"
        )
        check(slotlab, line + "\n" + format_views(), 3, "-:1: this command has no complete")
    check(slotlab, format_views() + "$ redis-cli info keyspace\n# Keyspace\n", 0, "OK")


def test_active_migration_in_cluster_info(slotlab):
    check(slotlab, format_views() + "cluster_slot_migration_active_tasks:1\n", 3, "in progress")
    check(slotlab, format_views() + "cluster_slot_migration_active_tasks:0\n", 0, "OK")


def test_keys_on_a_master_without_slots(slotlab):
    text = format_views(LINES, edit_line(R, f"slave {A}", "master -"))
    info = "$ redis-cli -h 10.0.0.{} info keyspace\n# Keyspace\ndb0:keys=5\n"
    check(slotlab, text + info.format(4), 1, "5 orphaned keys on 10.0.0.4:6379")
    check(slotlab, text + info.format(1), 0, "OK")


def test_list_of_migrations_must_be_complete(slotlab):
    job = (
        f"name {X} operation EXPORT slot_ranges 1-5 target_node {B} source_node {A} "
        "state cancelled message  "
    ).replace(" ", "\n")
    part = job[: job.index("state")]
    for reply, status in [
        ("(empty array)\n", 0),
        (job, 0),
        ("", 3),
        ("timeout\n", 3),
        (part, 3),
        (job + part, 3),
    ]:
        text = "".join(
            f"10.0.0.{i}:6379> cluster getslotmigrations\n{item}"
            for i, item in enumerate([reply, job * 2, job], 1)
        )
        check(
            slotlab,
            format_views() + text,
            status,
            "no complete reply" if status else "OK",
            "--dialect",
            "valkey-9",
        )


@pytest.mark.parametrize(
    "line",
    (
        "ConnectionError: CLUSTER INFO failed",
        "No reachable cluster nodes",
        "CLUSTER NODES timed out",
        "Error: cannot run redis-cli cluster nodes",
    ),
)
def test_error_that_names_a_command_is_not_parsed_as_one(slotlab, line):
    check(slotlab, format_views((A, B)) + line + "\n" + format_view(C), 3, "-:11: this line is not")


def test_no_migrate_while_the_cluster_is_down(slotlab):
    check(slotlab, format_views(open_slots=HALF) + "cluster_state:fail\n", 1, "MIGRATE fails")
    check(
        slotlab,
        format_views(lines=edit_line(C, "10923", "10924"), open_slots=HALF),
        1,
        "MIGRATE fails",
    )


def test_two_plans_together_take_the_last_slot(slotlab):
    lines = {**edit_line(A, "0-5460", "0-1"), B: LINES[B].replace("5461", "2")}
    slots = {A: f" [0->-{B}] [1->-{C}]", B: f" [0-<-{A}]", C: f" [1-<-{A}]"}
    check(
        slotlab,
        format_views(lines=lines, open_slots=slots),
        1,
        "10.0.0.1:6379 can lose its last slot",
    )


def diagnose_slot(slotlab, open_slots, *counts):
    keys = [f"--keys=10.0.0.{i}:6379={count}" for i, count in enumerate(counts, 1)]
    result = slotlab.run(
        "diagnose", "-", "--json", *keys, input=format_views(open_slots=open_slots)
    )
    return json.loads(result.stdout)["findings"][0]


def test_unknown_eviction_policy_is_a_risk(slotlab):
    assert "10.0.0.2:6379 may evict" in str(diagnose_slot(slotlab, HALF)["risks"])


def test_plan_covers_all_databases(slotlab):
    text = format_views(open_slots=HALF) + "valkey_version:9.1.0\n"
    assert "in each database" in slotlab.run("diagnose", "-", input=text).stdout


def test_orphaned_keys_may_have_been_deleted(slotlab):
    assert "reappear" in str(diagnose_slot(slotlab, {B: HALF[B]}, 2, 2)["risks"])
    assert "reappear" not in str(diagnose_slot(slotlab, HALF, 2, 2)["risks"])


@pytest.mark.parametrize("counts, deletes", [((), True), ((1, 5), True), ((5, 1), False)])
def test_fix_can_delete_keys(slotlab, counts, deletes):
    fix = diagnose_slot(slotlab, HALF, *counts)["unsafe_actions"][-1]
    assert (fix["command"], "can delete keys" in fix["effect"]) == (
        "redis-cli --cluster fix",
        deletes,
    )


def test_route_does_not_confirm_a_redirection_loop(slotlab):
    text = format_views(open_slots={A: f" [3300->-{B}]"})
    assert slotlab.run("route", "b", "--nodes", "-", input=text).returncode == 3


def test_plans_that_depend_on_unread_facts_are_withheld(slotlab):
    half = format_views(open_slots=HALF)
    dead = {**LINES, X: "10.0.0.5:6379@16379 master,fail - 0 0 0 disconnected"}
    alone = {X: "10.0.0.5:6379@16379 master - 0 0 9 connected 0-16383"}
    for text, expected in [
        (half + "db2:keys=1,expires=0\n", "outside database 0"),
        (format_views((B, C), open_slots=HALF), "missing from 10.0.0.1"),
        (format_views(lines=edit_line(A, "0-5460", "9-5460")), "Compare with the replicas or a"),
        (
            format_views((B, C), {B: LINES[B], C: LINES[C], R: LINES[R].replace(A, "-")}),
            "master of replica 10.0.0.4:6379 is unknown",
        ),
        (format_views(lines=dead, open_slots={A: f" [7->-{X}]"}), "whether 10.0.0.5:6379 has"),
        (format_views() + format_views([X], alone), "different clusters"),
    ]:
        check(slotlab, text, 1, expected)


def test_replaced_master_does_not_prevent_a_plan(slotlab):
    dead = {**LINES, X: "10.0.0.5:6379@16379 master,fail - 0 0 0 disconnected"}
    result = slotlab.run("diagnose", "-", "--json", input=format_views(lines=dead, open_slots=HALF))
    assert len(plan_commands(result)) == 3
    assert "stay down: 10.0.0.5:6379" in result.stdout


def test_forgotten_master_is_met_at_its_bus_port(slotlab):
    lines = edit_line(B, "@16379", "@7000")
    text = format_views((A, B), lines) + format_views([C], {id: lines[id] for id in (A, C, R)})
    assert plan_commands(slotlab.run("diagnose", "-", "--json", input=text)) == [
        "On 10.0.0.3:6379: CLUSTER MEET 10.0.0.2 6379 7000"
    ]


@pytest.mark.parametrize("host", ("$(id>pwned)", "`id`", "a;b", "a'b", "-x", "a\x9b2J"))
def test_addresses_are_validated(slotlab, host):
    for open_slots, status in (HALF, 1), (None, 3):
        text = format_views(open_slots=open_slots).replace("10.0.0.2", host)
        check(slotlab, text, status, "-:3:1")
        assert host not in slotlab.run("diagnose", "-", input=text).stdout


@pytest.mark.parametrize(
    "args, text",
    [
        (["diagnose", "-"], format_views() + "\x1b[2J:1> cluster countkeysinslot 7\n1\n"),
        (["diagnose", "-"], format_views().replace("slave", "slave,\x9b2J")),
        (["route", "k\x1b[2J\u202e", "--nodes", "-"], format_views()),
    ],
)
def test_control_characters_are_escaped(slotlab, args, text):
    result = slotlab.run(*args, input=text)
    assert re.search(r"\A[ -~\n]*\\x[19]b[ -~\n]*\Z", result.stdout + result.stderr)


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
            "INFO server": info,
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


def test_failed_query_withholds_the_plan_only_on_a_master(slotlab, nodes):
    set_replies(nodes, open_slots=HALF)
    nodes[R].replies["AUTH secret"] = "-ERR unknown command 'AUTH', with args 'secret'\r\n"
    assert plan_commands(probe(slotlab, nodes, 1))
    nodes[B].replies["INFO keyspace"] = "-NOPERM\r\n"
    assert not plan_commands(probe(slotlab, nodes, 1))


def test_mixed_versions_are_an_assumption(slotlab, nodes):
    set_replies(nodes, open_slots=HALF)
    nodes[B].replies["INFO"] = bulk("redis_version:6.2.6\r\n")
    result = probe(slotlab, nodes, 1)
    assert "rejects keys" in result.stdout and not plan_commands(result)
    nodes[B].replies["INFO"] = bulk("redis_version:7.2.4\r\n")
    assert "run redis-7.0.15 and redis-7.2.4" in probe(slotlab, nodes, 1).stdout


def test_no_password_to_a_failed_node(slotlab, nodes):
    set_replies(nodes, edit_line(R, "slave", "slave,fail"))
    probe(slotlab, nodes, 0)
    assert nodes[R].received == set()
    probe(slotlab, nodes, 0, "diagnose", "--query-failed")
    assert "AUTH secret" in nodes[R].received


def test_skipped_nodes_that_could_form_a_majority_are_unknown(slotlab, nodes):
    lines = edit_line(R, "slave", "slave,fail")
    lines[B] = lines[B].replace("5461-10922", "5461-16383")
    lines[C] = lines[C].replace("master", "master,fail").replace(" 10923-16383", "")
    set_replies(nodes, lines)
    assert "there is a split brain" in " ".join(probe(slotlab, nodes, 3).stdout.split())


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


def test_failed_master_is_reported_as_unchecked(slotlab, nodes):
    set_replies(nodes, edit_line(R, f"slave {A}", "master,fail -"))
    text = " ".join(probe(slotlab, nodes, 0, "diagnose").stdout.split())
    assert "no master has" not in text
    assert f"keys on failed master {nodes[R].address}" in text
    assert "only copy" in text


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
