#!/usr/bin/env python3
"""`diagnose` and `route` on incomplete, contradictory and hostile input: exit status 0 and repair
plans need positive evidence. Scripted servers give the replies that real ones do not."""

import contextlib
import json
import os
import random
import socketserver
import threading
import unittest

import program
from program import run

FIELD = program.ROOT / "tests/data/dumps/field"
A, B, C, R, X = (letter * 40 for letter in "abcde")
LINES = {A: "10.0.0.1:6379@16379 master - 0 0 1 connected 0-5460",
         B: "10.0.0.2:6379@16379 master - 0 0 2 connected 5461-10922",
         C: "10.0.0.3:6379@16379 master - 0 0 3 connected 10923-16383",
         R: f"10.0.0.4:6379@16379 slave {A} 0 0 1 connected"}
HALF = {A: f" [7->-{B}]", B: f" [7-<-{A}]"}


def view(me, lines=LINES, open_slots=None):
    own = lines[me].replace(" ", " myself,", 1) + (open_slots or {}).get(me, "")
    return "".join(f"{id} {own if id == me else line}\n" for id, line in lines.items())


def views(nodes=(A, B, C), lines=LINES, open_slots=None):
    return "".join("$ redis-cli cluster nodes\n" + view(me, lines, open_slots) for me in nodes)


def changed(id, old, new):
    return {**LINES, id: LINES[id].replace(old, new)}


def commands(done):
    return [line for finding in json.loads(done.stdout)["findings"] for line in finding["commands"]]


class Text(unittest.TestCase):
    def check(self, text, status, expected, *options):
        """Checks both output formats, and that there is no plan."""
        done = run("diagnose", "-", *options, input=text)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.assertIn(expected, " ".join((done.stdout + done.stderr).split()))
        self.assertEqual(done.stdout.startswith("OK"), status == 0)
        done = run("diagnose", "-", "--json", *options, input=text)
        self.assertEqual(done.returncode, status)
        if status != 2:
            self.assertEqual(commands(done), [])

    def test_field_reports(self):
        expected = {
            "all-addresses-changed": (1, "CLUSTER MEET with each new address"),
            "check-half-moved": (2, "no CLUSTER NODES output"),
            "dead-replica": (0, "192.0.2.15:6379 (replica of 192.0.2.12:6379) is flagged fail"),
            "importing-one-text": (1, "CLUSTER NODES is missing from 192.0.2.11:6379"),
            "info-only": (1, "the cluster is down"),
            "json-log": (2, "error"),
            "master-forgotten": (1, "192.0.2.11:6379 is unknown to"),
            "node-never-joined": (1, "is in no cluster"),
            "one-of-two-masters-dead": (1, "192.0.2.12:6379 owns 8,192 slots and is flagged fail?"),
            "pod-with-new-id": (1, "192.0.2.11:6379 is in no cluster"),
            "replica-not-promoted": (1, "its replicas (192.0.2.14:6379)"),
            "shards-dead-master": (2, "no CLUSTER NODES output"),
            "shell-characters-in-address": (2, "expected an IP address or a host name"),
            "stuck-handshake": (0, "handshake with 192.0.2.17:6379"),
            "tls-shard-id-mismatch": (3, "192.0.2.14:6379 has another shard id")}
        for name, result in expected.items():
            with self.subTest(name):
                self.check((FIELD / f"{name}.txt").read_text(), *result)

    def test_healthy_views(self):
        self.check(views(), 0, "Keys were not checked")
        self.check("== node 1 ==\n" + views().replace("connected 0", "connected\n0") +
                   "10.0.0.1:6379> cluster info\r\ncluster_state:ok\r\nme@host:~$ \n", 0, "OK")
        self.assertEqual(run("route", "b", "--nodes", "-", input=views()).returncode, 0)

    def test_no_success_without_complete_evidence(self):
        def one_view(*change):
            return views((A, B, C)) + views([R], changed(*change))
        for text, status, expected in [
                (views((A, B)), 3, "missing from 10.0.0.3"),
                (one_view(A, "master", "master,fail?"), 1, "flagged as failing"),
                (one_view(A, "master", "master,noaddr"), 1, "flagged as failing"),
                (one_view(A, "connected", "disconnected"), 3, "not a connected master"),
                (one_view(A, "0-5460", "1-5460"), 3, "slot maps"),
                (views().replace("10.0.0.2", "10.0.0.1"), 3, "two masters have the address"),
                (views() + "cluster_state:fail\n", 1, "is down"),
                (views() + '{"cluster_state": "fail"}\n', 1, "is down"),
                (views() + "(error) CLUSTERDOWN The cluster is down\n", 1, "is down"),
                (views() + "cluster_slots_pfail:12\n", 3, "-:16"),
                (views() + "Could not connect to Redis at 10.0.0.1:6379\n", 3, "-:16"),
                (views() + "10.0.0.2:6379> cluster countkeysinslot 7\nNOPERM\n", 3, "-:16"),
                (views() + f"> {A} {LINES[A]}\n".replace("master", "master,fail"), 3, "-:16"),
                (views() + "vars currentEpoch 3 lastVoteEpoch 0\n", 3, "nodes.conf")]:
            with self.subTest(expected):
                self.check(text, status, expected)
                self.assertIn(run("route", "b", "--nodes", "-", input=text).returncode, (1, 3))

    def test_a_command_needs_a_reply(self):
        for command in ("cluster info", "cluster nodes", "info", "cluster countkeysinslot $s"):
            with self.subTest(command):
                line = f"$ redis-cli {command}\n"
                self.check(views() + line + "me@host:~$\n", 3, "-:16: this command has no complete")
                self.check(line + "\n" + views(), 3, "-:1: this command has no complete")
        self.check(views() + "$ redis-cli info keyspace\n# Keyspace\n", 0, "OK")

    def test_an_active_migration_in_cluster_info(self):
        self.check(views() + "cluster_slot_migration_active_tasks:1\n", 3, "in progress")
        self.check(views() + "cluster_slot_migration_active_tasks:0\n", 0, "OK")

    def test_keys_on_a_master_without_slots(self):
        text = views(LINES, changed(R, f"slave {A}", "master -"))
        info = "$ redis-cli -h 10.0.0.{} info keyspace\n# Keyspace\ndb0:keys=5\n"
        self.check(text + info.format(4), 3, "10.0.0.4:6379 owns no slot")
        self.check(text + info.format(1), 0, "OK")

    def test_a_list_of_migrations_must_be_complete(self):
        job = (f"name {X} operation EXPORT slot_ranges 1-5 target_node {B} source_node {A} "
               "state cancelled message  ").replace(" ", "\n")
        part = job[:job.index("state")]
        for reply, status in [("(empty array)\n", 0), (job, 0), ("", 3), ("timeout\n", 3),
                              (part, 3), (job + part, 3)]:
            with self.subTest(reply):
                text = "".join(f"10.0.0.{i}:6379> cluster getslotmigrations\n{each}"
                               for i, each in enumerate([reply, job * 2, job], 1))
                self.check(views() + text, status, "no complete reply" if status else "OK",
                           "--dialect", "valkey-9")

    def test_an_error_that_names_a_command_is_no_command(self):
        for line in ("ConnectionError: CLUSTER INFO failed", "No reachable cluster nodes",
                     "CLUSTER NODES timed out", "Error: cannot run redis-cli cluster nodes"):
            with self.subTest(line):
                self.check(views((A, B)) + line + "\n" + view(C), 3, "-:11: this line is not")

    def test_no_migrate_while_the_cluster_is_down(self):
        self.check(views(open_slots=HALF) + "cluster_state:fail\n", 1, "MIGRATE fails")
        self.check(views(lines=changed(C, "10923", "10924"), open_slots=HALF), 1, "MIGRATE fails")

    def test_two_plans_together_take_the_last_slot(self):
        lines = {**changed(A, "0-5460", "0-1"), B: LINES[B].replace("5461", "2")}
        slots = {A: f" [0->-{B}] [1->-{C}]", B: f" [0-<-{A}]", C: f" [1-<-{A}]"}
        self.check(views(lines=lines, open_slots=slots), 1, "10.0.0.1:6379 can lose its last slot")

    def finding(self, open_slots, *counts):
        keys = [f"--keys=10.0.0.{i}:6379={count}" for i, count in enumerate(counts, 1)]
        done = run("diagnose", "-", "--json", *keys, input=views(open_slots=open_slots))
        return json.loads(done.stdout)["findings"][0]

    def test_no_eviction_is_a_precondition(self):
        self.assertEqual([each["node"] for each in self.finding(HALF)["preconditions"]
                          if each["check"] == "no-eviction"], ["10.0.0.2:6379"])

    def test_orphaned_keys_may_have_been_deleted(self):
        self.assertIn("reappear", self.finding({B: HALF[B]}, 2, 2)["data_loss"])
        self.assertNotIn("reappear", self.finding(HALF, 2, 2)["data_loss"])

    def test_fix_can_delete_keys(self):
        for counts, deletes in [((), True), ((1, 5), True), ((5, 1), False)]:
            fix = self.finding(HALF, *counts)["harm"][-1]
            self.assertEqual((fix["command"], "can delete keys" in fix["does"]),
                             ("redis-cli --cluster fix", deletes))

    def test_route_does_not_confirm_a_redirection_loop(self):
        text = views(open_slots={A: f" [3300->-{B}]"})
        self.assertEqual(run("route", "b", "--nodes", "-", input=text).returncode, 3)

    def test_plans_that_depend_on_unread_facts_are_withheld(self):
        half = views(open_slots=HALF)
        dead = {**LINES, X: "10.0.0.5:6379@16379 master,fail - 0 0 0 disconnected"}
        alone = {X: "10.0.0.5:6379@16379 master - 0 0 9 connected 0-16383"}
        for text, expected, *options in [
                (half, "databases other than 0", "--dialect", "valkey-9"),
                (half + "valkey_version:9.1.0\n", "databases other than 0"),
                (half + "db2:keys=1,expires=0\n", "outside database 0"),
                (views((B, C), open_slots=HALF), "missing from 10.0.0.1"),
                (views(lines=changed(A, "0-5460", "9-5460")), "Compare with the replicas or a"),
                (views((B, C), {B: LINES[B], C: LINES[C], R: LINES[R].replace(A, "-")}),
                 "master of replica 10.0.0.4:6379 is unknown"),
                (views((B, C, R), changed(A, "master", "master,fail")), "replication offsets"),
                (views(lines=dead, open_slots={A: f" [7->-{X}]"}), "may hold keys"),
                (views() + views([X], alone), "different clusters")]:
            with self.subTest(expected):
                self.check(text, 1, expected, *options)

    def test_a_replaced_master_does_not_prevent_a_plan(self):
        dead = {**LINES, X: "10.0.0.5:6379@16379 master,fail - 0 0 0 disconnected"}
        done = run("diagnose", "-", "--json", input=views(lines=dead, open_slots=HALF))
        self.assertEqual(len(commands(done)), 3)
        self.assertIn("stay down: 10.0.0.5:6379", done.stdout)

    def test_a_forgotten_master_is_met_at_its_bus_port(self):
        lines = changed(B, "@16379", "@7000")
        text = views((A, B), lines) + views([C], {id: lines[id] for id in (A, C, R)})
        self.assertEqual(commands(run("diagnose", "-", "--json", input=text)),
                         ["On 10.0.0.3:6379: CLUSTER MEET 10.0.0.2 6379 7000"])

    def test_addresses_are_validated(self):
        for host in ("$(id>pwned)", "`id`", "a;b", "a'b", "-x", "a\x9b2J"):
            with self.subTest(host):
                self.check(views(open_slots=HALF).replace("10.0.0.2", host), 2, "-:3:1")

    def test_control_characters_are_escaped(self):
        for arguments, text in [
                (["diagnose", "-"], views() + "\x1b[2J:1> cluster countkeysinslot 7\n1\n"),
                (["diagnose", "-"], views().replace("slave", "slave,\x9b2J")),
                (["route", "k\x1b[2J\u202e", "--nodes", "-"], views())]:
            done = run(*arguments, input=text)
            self.assertRegex(done.stdout + done.stderr, r"\A[ -~\n]*\\x[19]b[ -~\n]*\Z")

    def test_damaged_views_cause_no_internal_error(self):
        edits = [("master -", "slave -"), ("master -", f"slave {B}"), (f"slave {A}", "master -"),
                 ("master", "master,fail"), ("master", "noflags"), ("master", "handshake"),
                 (" 0-5460", ""), ("10923-", "0-"), (A, X), ("10.0.0.2:6379", ":0")]
        rng = random.Random(1)
        for _ in range(60):
            lines = views(rng.sample([A, B, C, R], rng.randint(1, 4))).splitlines(True)
            for edit in rng.sample(edits, 3):
                lines = [line.replace(*edit) if rng.random() < 0.6 else line for line in lines]
            text = "".join(line for line in lines if rng.random() < 0.9)
            for command in (["diagnose"], ["route", "b", "--nodes"]):
                done = run(*command, "-", input=text)
                self.assertIn(done.returncode, (0, 1, 2, 3), text + done.stderr)


def bulk(text):
    return f"${len(text)}\r\n{text}\r\n"


class Handler(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(OSError):
            while head := self.rfile.readline():
                words = [self.rfile.readline().decode().strip() for _ in range(2 * int(head[1:]))]
                command = " ".join(words[1:4:2])
                self.server.received.add(command)
                reply = self.server.replies.get(command, "-ERR unknown command\r\n")
                if reply is None:
                    return
                self.wfile.write(reply.encode())


class Live(unittest.TestCase):
    """Four scripted nodes. `replies` is by a command's first two words; None disconnects."""

    def setUp(self):
        self.nodes = {id: socketserver.TCPServer(("127.0.0.1", 0), Handler) for id in LINES}
        for node in self.nodes.values():
            node.address, node.received = f"127.0.0.1:{node.server_address[1]}", set()
            threading.Thread(target=node.serve_forever, args=[0.02], daemon=True).start()
            self.addCleanup(node.server_close)
            self.addCleanup(node.shutdown)
        self.script()

    def script(self, lines=LINES, open_slots=None):
        lines = {id: self.nodes[id].address + line[line.index("@"):] for id, line in lines.items()}
        for id, node in self.nodes.items():
            info = bulk("redis_version:7.0.15\r\n")
            node.replies = {
                "AUTH secret": "+OK\r\n", "INFO": info, "INFO server": info,
                "CLUSTER NODES": bulk(view(id, lines, open_slots)),
                "CLUSTER INFO": bulk("cluster_state:ok\r\ncluster_current_epoch:3\r\n"),
                "INFO keyspace": bulk("# Keyspace\r\n"), "CLUSTER COUNTKEYSINSLOT": ":0\r\n"}

    def probe(self, status, *command):
        done = run(*(command or ["diagnose", "--json"]), "--from", self.nodes[A].address,
                   env={**os.environ, "REDISCLI_AUTH": "secret"})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.assertNotRegex(done.stdout + done.stderr, "\x1b|u001b|secret")
        return done

    def test_healthy(self):
        self.probe(0)
        self.probe(0, "route", "c")

    def test_every_failed_query_is_inconclusive(self):
        for command in ("AUTH secret", "CLUSTER NODES", "CLUSTER INFO", "INFO", "INFO keyspace",
                        "CLUSTER COUNTKEYSINSLOT"):
            for reply in ("-NOPERM \x1b[2J\r\n", None, "$0\r\n\r\n", ":-1\r\n"):
                with self.subTest(command=command, reply=reply):
                    self.script()
                    if "COUNT" in command:
                        self.nodes[B].replies["INFO keyspace"] = bulk("# Keyspace\r\ndb0:keys=1")
                    self.nodes[B].replies[command] = reply
                    reason, = json.loads(self.probe(3).stdout)["unknown"]
                    self.assertIn(self.nodes[B].address, reason)

    def test_a_failed_migration_query_is_inconclusive(self):
        self.nodes[B].replies["INFO"] = bulk("valkey_version:9.1.0\r\n")
        self.assertIn("GETSLOTMIGRATIONS", self.probe(3).stdout)

    def test_replies_are_bounded(self):
        for reply in ("*1\r\n" * 200_000, "$9223372036854775807\r\n", "+" + "x" * 200_000,
                      "*999999999\r\n" + ":0\r\n" * 600_000):
            self.nodes[B].replies["CLUSTER NODES"] = reply
            self.assertRegex(self.probe(3).stdout, "too large|too deeply")

    def test_key_counts_must_add_up(self):
        self.nodes[B].replies["INFO keyspace"] = bulk("# Keyspace\r\ndb0:keys=2,expires=0\r\n")
        self.assertIn("2 orphaned keys", self.probe(1).stdout)

    def test_cluster_state_fail(self):
        self.nodes[B].replies["CLUSTER INFO"] = bulk("cluster_state:fail\ncluster_current_epoch:3")
        self.probe(1)
        self.assertIn("CLUSTERDOWN", self.probe(1, "route", "c").stdout)

    def test_route_to_an_unreachable_owner(self):
        self.nodes[B].replies["CLUSTER NODES"] = None
        self.probe(3, "route", "c")

    def test_a_failed_query_withholds_the_plan_only_on_a_master(self):
        self.script(open_slots=HALF)
        self.nodes[R].replies["AUTH secret"] = "-ERR unknown command 'AUTH', with args 'secret'\r\n"
        self.assertTrue(commands(self.probe(1)))
        self.nodes[B].replies["INFO keyspace"] = "-NOPERM\r\n"
        self.assertFalse(commands(self.probe(1)))

    def test_mixed_versions_are_an_assumption(self):
        self.script(open_slots=HALF)
        self.nodes[B].replies["INFO"] = bulk("redis_version:6.2.6\r\n")
        self.assertIn("run redis-6.2.6 and redis-7.0.15", self.probe(1).stdout)

    def test_no_password_to_a_failed_node(self):
        self.script(changed(R, "slave", "slave,fail"))
        self.probe(0)
        self.assertEqual(self.nodes[R].received, set())

    def test_a_failed_master_is_reported_as_unchecked(self):
        self.script(changed(R, f"slave {A}", "master,fail -"))
        text = " ".join(self.probe(0, "diagnose").stdout.split())
        self.assertNotIn("no master has", text)
        self.assertIn(f"keys on failed master {self.nodes[R].address}", text)
        self.assertIn("only copy", text)

    def test_a_foreign_node_is_not_merged(self):
        self.nodes[R].replies["CLUSTER NODES"] = bulk(view(X, {X: LINES[A]}))
        self.assertIn("another node", self.probe(3).stdout)

    def test_a_hostile_address_from_a_node(self):
        self.nodes[B].replies["CLUSTER NODES"] = bulk(view(B, changed(B, "10.0.0.2", "`id`")))
        self.assertIn("expected an IP address", self.probe(3).stdout)

    def test_an_ipv6_address_is_kept(self):
        own = {A: "::1:7001@17001 master - 0 0 1 connected 0-16383"}
        self.nodes[A].replies["CLUSTER NODES"] = bulk(view(A, own))
        self.assertEqual(self.probe(0, "route", "b").stdout.split()[-1], "::1:7001")


if __name__ == "__main__":
    program.set_program_from_arguments()
    unittest.main()
